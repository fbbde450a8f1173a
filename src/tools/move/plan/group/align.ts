// Makes the workloads of a group follow its record, as `followRecord` does for a set. They run only
// on the side that has the data, and only while they can run no pod on the other.
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { GroupWorkload } from '../../../../core/api/ordinal/move-group.ts';
import {
  annotationOf,
  MOVE_OWNER_ANNOTATION,
  otherSide,
  type MoveRecord,
  type MoveSide,
} from '../../../../core/api/ordinal/move-record.ts';
import { overriddenFieldManagersOf } from '../held-owners.ts';
import type {
  CopyProgress,
  GroupView,
  MoveStep,
  MoveView,
  SideView,
  Workload,
  WorkloadStep,
} from '../view.ts';
import {
  claimsOfPodsOf,
  entryOf,
  isAvailableWorkload,
  isCronJob,
  isGated,
  isOutdated,
  isStopped,
  mayWrite,
  namesakeOf,
  pendingStopOf,
  scaleOf,
  wouldRepeatRun,
} from './workloads.ts';

const change = (
  side: MoveSide,
  action: WorkloadStep['action'],
  workloads: readonly Workload[],
): MoveStep | undefined =>
  workloads.length > 0 ? { type: 'change-workloads', side, action, workloads } : undefined;

/** Undefined if both sides are as the record says. */
export function alignGroup(
  view: MoveView,
  goal: MoveSide | undefined,
  progress: CopyProgress,
): MoveStep | undefined {
  const { record } = view;
  const side = record.atHome > 0 ? 'home' : 'away';
  const other = otherSide(side);
  const isRestDue = side === 'away' && goal === 'away' && !progress.hasBroughtRest;
  return (
    markWorkloads(view, progress) ??
    noteSecondPods(view, other) ??
    stopWorkloads(view[other].group!, other, [view[other].group!.workloads]) ??
    (goal === other ? provideWorkloads(view, other) : undefined) ??
    (record.stopped ? stopInOrder(view, side, progress) : startWorkloads(view, side)) ??
    (isRestDue ? { type: 'bring-rest' } : undefined)
  );
}

/**
 * The mark changes the version of each workload, so that a write of an earlier command fails, even
 * if that command is only suspended.
 */
function markWorkloads(view: MoveView, { mover }: CopyProgress): MoveStep | undefined {
  const unmarked = (side: MoveSide) =>
    view[side].group!.workloads.filter((one) => annotationOf(one, MOVE_OWNER_ANNOTATION) !== mover);
  return change('home', 'mark', unmarked('home')) ?? change('away', 'mark', unmarked('away'));
}

/** Records that a pod was started on the side without the data, before it is stopped. */
function noteSecondPods(view: MoveView, side: MoveSide): MoveStep | undefined {
  const { record } = view;
  const where = side === 'home' ? 'the cluster where the move began' : record.to;
  const warning = view[side]
    .group!.pods.flatMap((pod) => (pod.spec?.nodeName ? claimsOfPodsOf(pod) : []))
    .filter((claim) => record.shared.includes(claim))
    .map(
      (claim) =>
        `a pod was started on the old PVC ${claim}; what it has written in ${where} is not moved`,
    )
    .find((one) => !record.losses?.includes(one));
  if (warning === undefined) return undefined;
  return {
    type: 'note',
    record: { ...record, losses: [...(record.losses ?? []), warning] },
    warning,
  };
}

/** Each of the `rounds` stops when the pods of the earlier ones are gone. */
function stopWorkloads(
  group: GroupView,
  side: MoveSide,
  rounds: readonly (readonly Workload[])[],
): MoveStep | undefined {
  for (const workloads of rounds) {
    const stop = change(
      side,
      'stop',
      workloads.filter((one) => !isStopped(one)),
    );
    if (stop) return stop;
    const what = pendingStopOf(group, workloads);
    if (what) return { type: 'wait', what, ...(mayWrite(group) && { busy: side }) };
  }
  // Such a pod has lost its ReplicaSet or its Job.
  const [pod] = rounds.flat().length === group.workloads.length ? group.pods : [];
  return pod && { type: 'wait', what: `pod ${nameOf(pod)} has stopped`, busy: side };
}

function roundsOf({ workloads }: GroupView, { group }: MoveRecord) {
  const inRole = (role: GroupWorkload['role']) =>
    workloads.filter((one) => !isCronJob(one) && entryOf(one, group!.workloads)?.role === role);
  const clients = [workloads.filter(isCronJob), inRole(undefined), inRole('sentinels')];
  return { clients, databases: inRole('database') };
}

/** Whether all that stops before the sets of the release has done so. */
export const haveClientsStopped = (group: GroupView, record: MoveRecord) =>
  stopWorkloads(group, 'home', roundsOf(group, record).clients) === undefined;

function stopInOrder(view: MoveView, side: MoveSide, { areSetsUp }: CopyProgress) {
  const group = view[side].group!;
  const { clients, databases } = roundsOf(group, view.record);
  const isEarly = areSetsUp === true && !databases.every(isStopped);
  const waiting = { type: 'wait', what: 'the sets have stopped', isForOtherSets: true } as const;
  return isEarly
    ? (stopWorkloads(group, side, clients) ?? waiting)
    : stopWorkloads(group, side, [...clients, databases]);
}

/** A workload must never start with an older template than the one that has written its data. */
function provideWorkloads(view: MoveView, side: MoveSide): MoveStep | undefined {
  const { workloads: there } = view[side].group!;
  const { workloads: live } = view[otherSide(side)].group!;
  const outdated = there.filter((one) => {
    const original = namesakeOf(one, live);
    return original && isOutdated(one, original);
  });
  const missing = live.filter((one) => !namesakeOf(one, there));
  return change(side, 'create', missing) ?? change(side, 'replace', outdated);
}

function startWorkloads(view: MoveView, side: MoveSide): MoveStep | undefined {
  const { workloads } = view[side].group!;
  const { workloads: left } = view[otherSide(side)].group!;
  const stopped = workloads.filter(isGated);
  const repeating = stopped.filter((one) => wouldRepeatRun(one, namesakeOf(one, left)));
  // A command may have been killed while it renewed a CronJob.
  const missing = left.filter(
    (one) => isCronJob(one) && wasRenewed(one) && !namesakeOf(one, workloads),
  );
  return (
    change(
      side,
      'start',
      stopped.filter((one) => !repeating.includes(one)),
    ) ??
    change(side, 'renew', repeating) ??
    change(side, 'create', missing)
  );
}

/** Only the namesake of a CronJob that has run is deleted and created again. */
const wasRenewed = (workload: Workload) =>
  isCronJob(workload) && workload.status?.lastScheduleTime !== undefined;

/** An autoscaler or a user may have changed the replicas since the move began. */
export function withPresentScale(record: MoveRecord, { group: seen }: SideView): MoveRecord {
  if (!record.group || !seen) return record;
  const workloads = record.group.workloads.map((entry) => {
    const live = seen.workloads.find((one) => entryOf(one, [entry]));
    if (!live) return entry;
    // After a start by this move, the value has the move's own field manager.
    const isSame = JSON.stringify(scaleOf(live)) === JSON.stringify(entry.own);
    return isSame
      ? entry
      : { ...entry, own: scaleOf(live), heldOwners: overriddenFieldManagersOf(live) };
  });
  return { ...record, group: { ...record.group, workloads } };
}

export function waitForGroup(workloads: readonly Workload[]) {
  const late = workloads.find((one) => !isAvailableWorkload(one));
  return late && ({ type: 'wait', what: `the Deployment ${nameOf(late)} is available` } as const);
}
