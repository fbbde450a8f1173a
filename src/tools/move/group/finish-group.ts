// Ends the move of a group, as finish-move.ts does for a set. The workloads on the side without the
// data keep their gate. Each step is idempotent, and the record is removed last.
import type { Job, ReplicaSet } from '../../../core/api/generated/types.ts';
import {
  nameOf,
  namespacedName,
  uidOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { SHARED_STORAGE } from '../../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  MOVE_ANNOTATION,
  MOVE_OWNER_ANNOTATION,
  MOVED_FROM,
  PLACEHOLDER_FOR_ANNOTATION,
  type MoveRecord,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import { jobs } from '../../../core/api/other-resources.ts';
import { persistentVolumeClaims, replicaSets } from '../../../core/api/resources.ts';
import { portableObjectsOf } from '../bring-objects.ts';
import { markClaims } from '../finish-move.ts';
import { entryOf, isGated, namesakeOf } from '../plan/group/workloads.ts';
import { ownersAfterMove } from '../plan/held-owners.ts';
import type { MoveView, SideView } from '../plan/view.ts';
import { assertSetUnchanged, changeSet, type MoveCluster } from '../site.ts';
import {
  patchWorkload,
  releaseEmptyClaims,
  startWorkload,
  WORKLOAD_MARKS,
} from './change-workloads.ts';
import { readGroupView } from './read-group.ts';

const NO_MARKS = Object.fromEntries(WORKLOAD_MARKS.map((key) => [key, null]));
const NO_RECORD = { [MOVE_ANNOTATION]: null, [MOVE_OWNER_ANNOTATION]: null };

const isMarked = (object: KubernetesObject) =>
  WORKLOAD_MARKS.some((key) => annotationOf(object, key) !== undefined);

export async function finishGroupMove(
  sites: Readonly<Record<MoveSide, MoveCluster>>,
  { home, away, record }: MoveView,
): Promise<void> {
  if (record.atHome > 0) {
    await leave(sites.away, away);
    await changeSet(sites.away, away.set, { annotations: { [MOVE_OWNER_ANNOTATION]: null } });
    await settle(sites.home, home, { record, source: home });
    await changeSet(sites.home, home.set, { annotations: NO_RECORD });
    return;
  }
  // A group without workloads has had no start. The patch has changed the versions that were read.
  if (await releaseEmptyClaims(sites.away, away, record)) return;
  await markClaims(sites.away, away, { record, copyOf: null, sources: home.claims });
  await markClaims(sites.home, home, { record, copyOf: uidOf(away.set) });
  await copyClaimManagers(sites.away, { home, away, record });
  await settle(sites.away, away, { record, source: home });
  await leave(sites.home, home);
  const arrival = {
    [MOVE_OWNER_ANNOTATION]: null,
    [PLACEHOLDER_FOR_ANNOTATION]: null,
    [SHARED_STORAGE]: null,
    [MOVED_FROM]: sites.home.name,
  };
  await changeSet(sites.away, away.set, { annotations: arrival });
  const annotations = {
    ...NO_RECORD,
    [PLACEHOLDER_FOR_ANNOTATION]: uidOf(away.set),
    [SHARED_STORAGE]: record.group!.sharedStorage.join(',') || null,
  };
  await changeSet(sites.home, home.set, { annotations });
}

/** For a move whose ConfigMap at the target was deleted. Its record must be ending already. */
export async function finishGroupAtSource(site: MoveCluster, carrier: AnySet, record: MoveRecord) {
  const home = await readGroupView(site, carrier, record);
  await assertSetUnchanged(site, carrier);
  const workloads = [];
  for (const workload of home.group!.workloads)
    workloads.push(isGated(workload) ? await startWorkload(site, workload, record) : workload);
  const started = { ...home, group: { ...home.group!, workloads } };
  await settle(site, started, { record, source: started });
  await changeSet(site, carrier, { annotations: NO_RECORD });
}

/** Without the earlier ReplicaSets, `kubectl rollout undo` cannot remove the gate. */
async function leave(site: MoveCluster, { group }: SideView): Promise<void> {
  const earlier = group!.replicaSets.filter((one) => !isGated(one) && one.spec?.replicas === 0);
  await deleteMakers(site, earlier);
  for (const workload of group!.workloads.filter(isMarked))
    await patchWorkload(site, workload, { annotations: NO_MARKS });
}

async function deleteMakers({ client }: MoveCluster, makers: readonly (ReplicaSet | Job)[]) {
  const [replicaSetApi, jobApi] = [client.resource(replicaSets), client.resource(jobs)];
  for (const one of makers) {
    const { uid, resourceVersion } = one.metadata;
    const options = {
      preconditions: { uid, resourceVersion },
      propagationPolicy: 'Background',
    } as const;
    const api = one.kind === jobs.kind ? jobApi : replicaSetApi;
    await api.delete(namespacedName(one), options).catch(ignoring(isNotFound));
  }
}

/** Gives the running workloads their field managers, and removes what still has the gate. */
async function settle(
  site: MoveCluster,
  side: SideView,
  { record, source }: { record: MoveRecord; source: SideView },
): Promise<void> {
  const group = side.group!;
  for (const workload of group.workloads.filter(isMarked)) {
    const original = namesakeOf(workload, source.group!.workloads) ?? workload;
    const { heldOwners } = entryOf(workload, record.group!.workloads)!;
    const managedFields = ownersAfterMove(workload, original, heldOwners);
    const managers = managedFields.length > 0 && { managedFields };
    await patchWorkload(site, workload, { annotations: NO_MARKS, ...managers });
  }
  // `kubectl rollout undo` would copy the annotations of a ReplicaSet back to its Deployment.
  const body = { metadata: { annotations: { ...NO_MARKS, [PLACEHOLDER_FOR_ANNOTATION]: null } } };
  for (const one of group.replicaSets.filter((set) => isMarked(set) && !isGated(set)))
    await site.client
      .resource(replicaSets)
      .patch(namespacedName(one), { type: 'merge', body })
      .catch(ignoring(isNotFound));
  // A rollback to such a ReplicaSet would never start, and such a Job can block its CronJob.
  await deleteMakers(site, [...group.replicaSets, ...group.jobs].filter(isGated));
}

/** Otherwise Helm's next server-side apply of a larger size would report a conflict. */
async function copyClaimManagers({ client }: MoveCluster, { home, away, record }: MoveView) {
  for (const claim of away.claims.filter((one) => record.shared.includes(nameOf(one)))) {
    const source = namesakeOf(claim, home.claims);
    const managedFields = source && portableObjectsOf([source])[0]!.metadata.managedFields;
    if (!managedFields) continue;
    const body = { metadata: { uid: uidOf(claim), managedFields } };
    await client
      .resource(persistentVolumeClaims)
      .patch(namespacedName(claim), { type: 'merge', body })
      .catch(ignoring(isNotFound));
  }
}
