// One event in a cluster, described in a sentence.
import type { Pod } from '../../../../core/api/generated/types.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isClaimOfSet } from '../../../../core/api/ordinal/members.ts';
import type { ClusterFacts } from '../facts.ts';
import { owningWorkloadKeyOf } from '../pods/owning-workload.ts';

export interface ClusterEvent {
  /** `Pod/web-1`. */
  readonly object: string;
  /** Set if the object itself changed. Distinguishes a pod from its successor of the same name. */
  readonly uid?: string;
  /** Empty for nodes. */
  readonly namespace: string;
  /** What the object belongs to: `StatefulSet/web`. */
  readonly owners: readonly string[];
  /** A machine-readable code: `Ready`, `Crashed`, or the `reason` of an explanation. */
  readonly reason: string;
  /** `web-1 waits until web-0 is ready`. */
  readonly message: string;
  /** Whether the user may have to act. */
  readonly isTrouble: boolean;
  /** The last log lines of a crashed container. */
  readonly lastLines?: readonly string[];
}

/**
 * Names an object in a message. Pods omit their kind: `web-1`, `PVC www-web-1`, `statefulset web`.
 */
export function objectDisplayName(object: string): string {
  const [kind = '', name = ''] = object.split('/');
  if (kind === 'Pod') return name;
  return `${kind === 'PersistentVolumeClaim' ? 'PVC' : kind.toLowerCase()} ${name}`;
}

export function ownersOf(
  object: KubernetesObject,
  { sets = [], jobs = [] }: ClusterFacts,
): string[] {
  if (object.kind === 'PersistentVolumeClaim') {
    return sets
      .filter((set) => namespaceOf(set) === namespaceOf(object))
      .filter((set) => isClaimOfSet(set, nameOf(object)))
      .map((set) => `${set.kind}/${nameOf(set)}`);
  }
  const owner = controllerOf(object);
  if (!owner) return [];
  const key = object.kind === 'Pod' ? owningWorkloadKeyOf(object as Pod) : owner.uid;
  if (key !== owner.uid) return [key];
  const job =
    owner.kind === 'Job' ? jobs.find((candidate) => uidOf(candidate) === owner.uid) : undefined;
  const above = job && controllerOf(job);
  return [owner, ...(above ? [above] : [])].map(({ kind, name }) => `${kind}/${name}`);
}
