// Carries out the steps that change the Deployments and CronJobs of a group. Each write to one that
// exists has the version that was read, so a stale decision has no effect.
import type { CronJob } from '../../../core/api/generated/types.ts';
import { nameOf, namespacedName } from '../../../core/api/meta/object.ts';
import { conflict, ignoring, isInvalid, isNotFound } from '../../../core/api/meta/status-error.ts';
import { MOVES_TO, MOVES_WITH } from '../../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  MOVE_OWNER_ANNOTATION,
  otherSide,
  PLACEHOLDER_FOR_ANNOTATION,
  type MoveRecord,
  type MoveSide,
} from '../../../core/api/ordinal/move-record.ts';
import { deployments, persistentVolumeClaims } from '../../../core/api/resources.ts';
import { isUnexamined, UNEXAMINED } from '../../../core/volume-guard/plan/reason.ts';
import { portableObjectsOf } from '../bring-objects.ts';
import {
  entryOf,
  isCronJob,
  LAST_RUN,
  namesakeOf,
  referenceTo,
  switchPatch,
  withGate,
} from '../plan/group/workloads.ts';
import type { MoveView, SideView, Workload, WorkloadStep } from '../plan/view.ts';
import type { MoveCluster } from '../site.ts';
import { workloadApiOf } from './read-group.ts';

/** The annotations that a workload has only during a move. */
export const WORKLOAD_MARKS = [MOVE_OWNER_ANNOTATION, MOVES_WITH, MOVES_TO, LAST_RUN];
const LOCAL = [...WORKLOAD_MARKS, PLACEHOLDER_FOR_ANNOTATION, 'deployment.kubernetes.io/revision'];

/** One that was deleted since it was read is reported as a conflict, like any other change. */
export async function patchWorkload(
  site: MoveCluster,
  workload: Workload,
  { spec, ...metadata }: { spec?: object; annotations?: object; managedFields?: readonly object[] },
): Promise<Workload> {
  const { uid, resourceVersion } = workload.metadata;
  const body = { metadata: { uid, resourceVersion, ...metadata }, ...(spec && { spec }) };
  const api = workloadApiOf(site, workload);
  const patched = await api
    .patch(namespacedName(workload), { type: 'merge', body })
    .catch(ignoring(isNotFound));
  if (patched) return patched;
  throw conflict(deployments, nameOf(workload), 'the object has been deleted');
}

export async function deleteWorkload(site: MoveCluster, workload: Workload): Promise<void> {
  const { uid, resourceVersion } = workload.metadata;
  const options = {
    preconditions: { uid, resourceVersion },
    propagationPolicy: 'Background',
  } as const;
  await workloadApiOf(site, workload)
    .delete(namespacedName(workload), options)
    .catch(ignoring(isNotFound));
}

/** The only place where a move stops a Deployment or a CronJob. */
async function stopWorkload(site: MoveCluster, workload: Workload, other: Workload | undefined) {
  // An earlier mark tells whether this workload is outdated, and so is kept.
  const mark = annotationOf(workload, PLACEHOLDER_FOR_ANNOTATION) ?? referenceTo(other ?? workload);
  const annotations = { [PLACEHOLDER_FOR_ANNOTATION]: mark };
  await patchWorkload(site, workload, { annotations, spec: switchPatch(workload) });
}

export async function startWorkload(site: MoveCluster, workload: Workload, { group }: MoveRecord) {
  const spec = switchPatch(workload, entryOf(workload, group!.workloads)!.own);
  return await patchWorkload(site, workload, {
    annotations: { [PLACEHOLDER_FOR_ANNOTATION]: null },
    spec,
  });
}

/** The stopped namesake of a workload. */
function stoppedCopyOf(original: Workload, more: Record<string, string>): Workload {
  const [portable] = portableObjectsOf([withGate(original, true)]) as [Workload];
  const { name, namespace, labels, annotations: all = {} } = portable.metadata;
  const own = Object.entries(all).filter(([key]) => !LOCAL.includes(key));
  const reference = { [PLACEHOLDER_FOR_ANNOTATION]: referenceTo(original) };
  const annotations = { ...Object.fromEntries(own), ...reference, ...more };
  const spec = { ...portable.spec, ...(isCronJob(original) ? { suspend: true } : { replicas: 0 }) };
  return { ...portable, metadata: { name, namespace, labels, annotations }, spec } as Workload;
}

/** The server ignores `managedFields` on creation, so they need a write of their own. */
async function copyManagers(site: MoveCluster, stored: Workload, original: Workload) {
  const { managedFields } = portableObjectsOf([original])[0]!.metadata;
  const body = { metadata: { uid: stored.metadata.uid, managedFields } };
  if (managedFields)
    await workloadApiOf(site, stored)
      .patch(namespacedName(stored), { type: 'merge', body })
      .catch(ignoring(isNotFound));
}

async function createWorkload(
  site: MoveCluster,
  original: Workload,
  marks: Record<string, string>,
) {
  const created = await workloadApiOf(site, original).create(stoppedCopyOf(original, marks));
  await copyManagers(site, created, original);
}

async function replaceWorkload(
  site: MoveCluster,
  outdated: Workload,
  { original, marks }: { original: Workload; marks: Record<string, string> },
) {
  const { metadata, ...rest } = stoppedCopyOf(original, marks);
  const { uid, resourceVersion } = outdated.metadata;
  const wanted = { ...rest, metadata: { ...metadata, uid, resourceVersion } };
  const stored = await workloadApiOf(site, outdated).update(wanted).catch(ignoring(isInvalid));
  // The selector is immutable. The next step creates the workload again.
  await (stored ? copyManagers(site, stored, original) : deleteWorkload(site, outdated));
}

/**
 * A PVC that had no volume at the source got no copy, and becomes an ordinary one. Returns true if
 * there was such a PVC.
 */
export async function releaseEmptyClaims(
  { client }: MoveCluster,
  { claims }: SideView,
  record: MoveRecord,
) {
  const empty = claims.filter((one) => record.shared.includes(nameOf(one)) && isUnexamined(one));
  for (const claim of empty) {
    const { uid, resourceVersion } = claim.metadata;
    const body = { metadata: { uid, resourceVersion, annotations: { [UNEXAMINED]: null } } };
    await client
      .resource(persistentVolumeClaims)
      .patch(namespacedName(claim), { type: 'merge', body });
  }
  return empty.length > 0;
}

export async function changeWorkloads(
  sites: Readonly<Record<MoveSide, MoveCluster>>,
  view: MoveView,
  { side, action, workloads, mover }: WorkloadStep & { readonly mover: string },
): Promise<void> {
  const { record } = view;
  const site = sites[side];
  const marks = {
    [MOVE_OWNER_ANNOTATION]: mover,
    [MOVES_WITH]: record.group!.subject,
    ...(side === 'home' && { [MOVES_TO]: record.to }),
  };
  const changeOne = async (workload: Workload) => {
    const other = namesakeOf(workload, view[otherSide(side)].group!.workloads);
    if (action === 'mark') await patchWorkload(site, workload, { annotations: marks });
    else if (action === 'stop') await stopWorkload(site, workload, other);
    else if (action === 'start') await startWorkload(site, workload, record);
    else if (action === 'create') await createWorkload(site, workload, marks);
    else if (action === 'replace')
      await replaceWorkload(site, workload, { original: other!, marks });
    else {
      await deleteWorkload(site, workload);
      await createWorkload(site, workload, {
        ...marks,
        [LAST_RUN]: (other as CronJob).status!.lastScheduleTime!,
      });
    }
  };
  if (action === 'start' && side === 'away') await releaseEmptyClaims(site, view[side], record);
  const outcomes = await Promise.allSettled(workloads.map(changeOne));
  const failed = outcomes.find((outcome) => outcome.status === 'rejected');
  if (failed) throw failed.reason;
}
