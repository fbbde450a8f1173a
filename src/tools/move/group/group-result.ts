// Reads where a group runs after its move, and what it has left behind.
import { isClaim } from '../../../core/api/meta/group-kind.ts';
import { uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { SHARED_STORAGE } from '../../../core/api/ordinal/move-group.ts';
import { annotationOf, COPY_OF_ANNOTATION } from '../../../core/api/ordinal/move-record.ts';
import { isUnexamined } from '../../../core/volume-guard/plan/reason.ts';
import type { MoveRequest } from '../move-state.ts';
import { claimsOfPodsOf, isGated, isWorkload } from '../plan/group/workloads.ts';
import { readContent } from './read-group.ts';

export interface GroupResult {
  /** The workloads, and the PVCs that none of them mounts. */
  readonly arrived: readonly KubernetesObject[];
  /** The stopped workloads, the PVCs with old data, and the ConfigMap. */
  readonly left: readonly KubernetesObject[];
  /** The PVCs there whose storage is still in use. */
  readonly sharedStorage: readonly string[];
}

export async function readGroupResult({ from, to, name }: MoveRequest): Promise<GroupResult> {
  const [old, now] = await Promise.all([readContent(from, name), readContent(to, name)]);
  const mounted = now.workloads.flatMap(claimsOfPodsOf);
  const isOldCopy = (object: KubernetesObject) =>
    isClaim(object) &&
    !isUnexamined(object) &&
    now.carrier !== undefined &&
    annotationOf(object, COPY_OF_ANNOTATION) === uidOf(now.carrier);
  return {
    arrived: [
      ...now.workloads,
      ...now.claims.filter(({ metadata }) => !mounted.includes(metadata.name!)),
    ],
    left: [
      ...old.objects.filter(isWorkload).filter(isGated),
      ...old.objects.filter(isOldCopy),
      ...(old.carrier ? [old.carrier] : []),
    ],
    sharedStorage: annotationOf(old.carrier, SHARED_STORAGE)?.split(',') ?? [],
  };
}
