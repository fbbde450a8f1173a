// Lists the subjects of `ordinal backup`, such as `statefulset/db`, that include a volume, and
// checks whether they already included it when an earlier backup ran.
import { releaseNameOf, releaseNamespaceOf } from '../../../../../core/api/meta/helm-release.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../../core/api/meta/object.ts';
import { append } from '../../../../../core/base/pure/lists.ts';
import { fieldOf, listAt } from '../../../../lint/plan/effect/fields.ts';
import { kindAndNameOf } from '../../../../lint/plan/object-names.ts';
import { createdMsOf, isAnyUnread, objectsOf, type Inventory } from '../../inventory.ts';
import type { Volume } from '../../volume.ts';
import { isUnchangedSince } from '../edits.ts';
import type { DoubtfulBackup } from '../source.ts';
import { SCOPE_WILDCARD } from './calls.ts';

export const REVISION_RESOURCES = ['replicasets.apps', 'controllerrevisions.apps'];
const VOLUMES = 'spec.template.spec.volumes';

export interface BackupSubject {
  readonly name: string;
  /** Set if the subject includes the volume only because this workload mounts it. */
  readonly through?: KubernetesObject;
}

export function backupSubjectsOf({ claim, workloads, set }: Volume): BackupSubject[] {
  const ofWorkloads = workloads.flatMap((workload) =>
    [kindAndNameOf(workload), ...operatorOf(workload), ...releasesOf(workload)].map((name) =>
      workload === set ? { name } : { name, through: workload },
    ),
  );
  return [...[SCOPE_WILDCARD, ...releasesOf(claim)].map((name) => ({ name })), ...ofWorkloads];
}

/**
 * Returns the custom resource that controls a set, as a subject. A backup of a custom resource
 * includes the volumes of its sets, but not those of its Deployments.
 */
function operatorOf(workload: KubernetesObject): string[] {
  const owner = /^(Stateful|Ordinal)Set$/.test(workload.kind) && controllerOf(workload);
  return owner ? [`${owner.kind.toLowerCase()}/${owner.name}`] : [];
}

/**
 * Returns the backup subject `release/NAME` for the object's Helm release. An object of a release
 * in another namespace gets none, because the same name there means a different release.
 */
function releasesOf(object: KubernetesObject): string[] {
  const name = releaseNameOf(object);
  const own = namespaceOf(object);
  const namespace = releaseNamespaceOf(object) ?? own;
  return name !== undefined && namespace === own ? [`release/${name}`] : [];
}

/**
 * Returns a function that checks whether a workload already mounted the volume when a backup began
 * at `startMs`. If that is uncertain, the function returns the reason.
 */
export function earlierMountChecker(inventory: Inventory) {
  const revisions = new Map<string, KubernetesObject[]>();
  for (const object of objectsOf(inventory, ...REVISION_RESOURCES)) {
    append(revisions, controllerOf(object)?.uid ?? '', object);
  }
  return (
    workload: KubernetesObject,
    { claim }: Volume,
    startMs: number,
  ): DoubtfulBackup | undefined => {
    const existed = (object: KubernetesObject) => createdMsOf(object) <= startMs;
    if (existed(workload) && isUnchangedSince(workload, VOLUMES, startMs)) return undefined;
    const then = (revisions.get(uidOf(workload)) ?? [])
      .filter(existed)
      .toSorted((left, right) => createdMsOf(left) - createdMsOf(right))
      .at(-1);
    const isMounted = listAt(fieldOf(then, 'data') ?? then, VOLUMES).some(
      (volume) => fieldOf(volume, 'persistentVolumeClaim.claimName') === nameOf(claim),
    );
    if (isMounted) return undefined;
    return {
      doubt: `${kindAndNameOf(workload)} was changed after its backup, and may not have had this PVC then.`,
      proof: isAnyUnread(inventory, REVISION_RESOURCES) ? 'unread' : 'absent',
    };
  };
}
