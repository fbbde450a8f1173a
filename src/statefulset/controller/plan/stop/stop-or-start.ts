// Plans a set from `stopped: true` until its earlier members are back (OS-208 … OS-210). This
// replaces all other steps, so nobody leaves, no hook runs, and changes wait.
import { setCondition } from '../../../../core/api/meta/conditions.ts';
import { formatSelector } from '../../../../core/api/meta/labels.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import {
  isStopped,
  isStoppedOrStarting,
  type AnySetCondition,
  type AnySetStatus,
} from '../../../../core/api/ordinal/any-set.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import { claimChanges } from '../claim-changes.ts';
import { withOverduePodReleases } from '../fencing/fence.ts';
import { findMembers } from '../find-members.ts';
import { joinedMembers } from '../membership/join.ts';
import { withLeavingMembers } from '../membership/leave.ts';
import { keepQuorum } from '../membership/quorum.ts';
import { withStartedMembers } from '../membership/started-members.ts';
import { withAddedOrdinals } from '../rollout/surge.ts';
import type { Plan, PlanStage, Snapshot } from '../snapshot.ts';
import { countStatus } from '../status.ts';
import { nextMigrationPollMs, planOrphanedCopies } from '../volumes/migration.ts';
import { planStart } from './start-members.ts';
import { planStop } from './stop-members.ts';
import { earlierMembers, podsByOrdinal, type EarlierMembers } from './stop-record.ts';

const MESSAGES = {
  Stopping: 'the set is stopped, and its pods are terminating',
  Stopped: 'the set is stopped: no member runs, and all keep their PVCs',
  Starting: 'the members that ran before the stop are starting',
};

/** Undefined for a set that runs, or is being deleted. */
export function planStopOrStart(snapshot: Snapshot): Plan | undefined {
  const { set, pods, nowMs } = snapshot;
  if (!isStoppedOrStarting(set) || isTerminating(set)) return undefined;
  const members = earlierMembers(snapshot);
  const found = findMembers(snapshot);
  const counted = countStatus(snapshot, found);
  const copies = planUnfinishedCopies(members.earlier);
  const { stop, ...steps } = isStopped(set)
    ? { ...planStop(members.earlier), stop: members.records.stop }
    : planStart(snapshot, members, { copies, counted });
  const stopReason = pods.length > 0 ? 'Stopping' : 'Stopped';
  const reason = isStopped(set) ? stopReason : 'Starting';
  const progress = { type: 'Progressing', status: 'True', reason, message: MESSAGES[reason] };
  const conditions = setCondition<AnySetCondition>(
    set.status?.conditions,
    progress,
    formatTime(nowMs),
  );
  const stages = [planClaimOwners(members), ...steps.stages, copies];
  // The PDB of a stopped set would select no pod, and be reported as unhealthy.
  const { minAvailable } = keepQuorum(snapshot, found, { stages: [], waits: [] });
  return withOverduePodReleases(members.earlier, {
    ...steps,
    stages: stages.filter(({ tasks }) => tasks.length > 0),
    status: { ...statusOf(snapshot, members, counted), stop, conditions: [...conditions] },
    dueAtMs: nextMigrationPollMs(snapshot, stages) ?? steps.dueAtMs,
    ...(minAvailable !== undefined && !isStopped(set) && { minAvailable }),
  });
}

/** As for an offline member, a migration is abandoned unless its PVC is already being switched. */
function planUnfinishedCopies({ set, ...snapshot }: Snapshot): PlanStage {
  const spec = set.spec && { ...set.spec, stopped: true };
  return planOrphanedCopies({ ...snapshot, set: { ...set, spec } });
}

/** This comes first, because a scale-down may have made a pod the owner of its PVCs. */
function planClaimOwners({ earlier, revisions }: EarlierMembers): PlanStage {
  const pods = podsByOrdinal(earlier.pods);
  const tasks = [...new Set([...revisions.keys(), ...pods.keys()])].flatMap((ordinal) => {
    const changes = claimChanges(earlier, ordinal, pods.get(ordinal));
    const claims = { ...changes, create: [], terminating: [] };
    if (claims.update.length === 0) return [];
    return { ordinal, actions: [{ type: 'update-claims' as const, claims }] };
  });
  return { step: 'condemned-claims', order: 'serial', tasks };
}

/** Keeps the stored records, and adds what the pods show before they are gone. */
function statusOf(
  { set, revisions }: Snapshot,
  { earlier, records, revisions: ofMembers }: EarlierMembers,
  counted: AnySetStatus,
): AnySetStatus {
  const all = withAddedOrdinals(earlier, [...ofMembers.keys()]);
  const selector = parsedSelector(set.spec?.selector);
  const departing = set.status?.leader?.departing;
  const status: AnySetStatus = {
    ...set.status,
    leaderlessTime: undefined,
    leavingMembers: undefined,
    leftMembers: undefined,
    ...counted,
    ...records,
    updatedAvailableReplicas: 0,
    selector: selector && formatSelector(selector),
    failedRevision: revisions.failed,
    leader: counted.leader && { ...counted.leader, ...(departing && { departing }) },
    members: joinedMembers(all, []),
  };
  return withLeavingMembers(withStartedMembers(status, all), all, []);
}
