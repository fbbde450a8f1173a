// Restarts a removed member whose `leave` hook has not succeeded, because the hook needs a running
// pod. If that is impossible, the set's status reports it until the user skips the hook (OS-307,
// OS-336).
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import {
  claimNames,
  desiredOrdinals,
  isBeyondReplicas,
  podNameOf,
} from '../../../../core/api/ordinal/members.ts';
import { ordinalOf, revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { skipsLeave } from '../../../../core/api/ordinal/skip-leave.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import {
  cannotRun,
  failsToStart,
  hasPassedStartup,
  isBroken,
  isFlapping,
  problemOf,
  runningSteadilyFromMs,
  waitsForNode,
} from '../../../../core/workload/plan/pod-health.ts';
import { isPending, isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { claimChanges, claimsOfOrdinal } from '../claim-changes.ts';
import { withGuard } from '../fencing/fence.ts';
import type { Member } from '../member.ts';
import { buildMemberPod, matchesOverridesAndVolumes } from '../new-pod.ts';
import { historyOf, revisionNamed } from '../rollout/history.ts';
import { mayFitOtherNodes } from '../rollout/placement.ts';
import type {
  Action,
  Snapshot,
  PlanStage,
  PlanContribution,
  MemberTask,
  Wait,
} from '../snapshot.ts';
import { waitForSelf, podWaitKey } from '../waits/waits.ts';
import { leaveFailure, withLeavingMark } from './leave.ts';
import { currentStartedMembers } from './started-members.ts';

export interface PendingLeave {
  readonly ordinal: number;
  readonly pod: Pod | undefined;
  /** Why no pod can be created for the member. */
  readonly obstacle: string | undefined;
}

/**
 * The removed members in which the `leave` hook has yet to succeed, from the highest ordinal down.
 */
export const pendingLeaves = memoized((snapshot: Snapshot): readonly PendingLeave[] => {
  const { set, pods } = snapshot;
  const removed = currentStartedMembers(snapshot).filter((ordinal) =>
    isBeyondReplicas(set, ordinal),
  );
  if (removed.length === 0) return [];
  const podsByOrdinal = new Map(pods.map((pod) => [ordinalOf(pod), pod]));
  return removed
    .toSorted((a, b) => b - a)
    .map((ordinal) => {
      const pod = podsByOrdinal.get(ordinal);
      return { ordinal, pod, obstacle: pod ? undefined : obstacleOf(snapshot, ordinal) };
    });
});

/**
 * Why no pod can be created to run the member's `leave` hook. If its PVC was deleted, a new pod
 * would start on empty volumes and so would not be the member that has to leave.
 */
function obstacleOf(snapshot: Snapshot, ordinal: number): string | undefined {
  const { set } = snapshot;
  if (desiredOrdinals(set).isMember(ordinal)) return 'ordinals.offline still lists it';
  const claims = claimsOfOrdinal(snapshot, ordinal);
  const isLost =
    claims.some(({ metadata }) => metadata.deletionTimestamp) ||
    (claims.length === 0 && claimNames(set, ordinal).length > 0);
  return isLost ? 'its PVC was deleted' : undefined;
}

/** True for a condemned pod that has to start and run its `leave` hook before it may be deleted. */
export function mustStartToLeave(snapshot: Snapshot, pod: Pod): boolean {
  const { set, nowMs } = snapshot;
  const ordinal = ordinalOf(pod);
  if (!set.spec?.hooks?.leave || pod.status?.phase === 'Running' || isTerminal(pod)) return false;
  if (desiredOrdinals(set).isMember(ordinal) || skipsLeave(set, ordinal)) return false;
  // The kubelet may have started a scheduled pod without having reported that yet.
  const mayHaveStarted = Boolean(pod.spec?.nodeName) && !isBroken(pod, nowMs);
  return mayHaveStarted || pendingLeaves(snapshot).some((owed) => owed.pod === pod);
}

export const leaveWait = (set: AnySet, ordinal: number): Wait => ({
  ...waitForSelf('LeaveNeedsPod', podWaitKey(podNameOf(set, ordinal))),
  ordinals: { first: ordinal, last: ordinal },
});

/**
 * Creates or restarts the pods of removed members that still have to run `leave`. It does not wait
 * for the other members to be ready, because their quorum may depend on these members.
 */
export function planRestartsToLeave(
  snapshot: Snapshot,
  members: readonly Member[],
  planned: readonly PlanStage[],
): PlanContribution {
  const tasks: MemberTask[] = [];
  const waits: Wait[] = [];
  for (const { ordinal, pod, obstacle } of pendingLeaves(snapshot)) {
    if (!pod || isTerminating(pod)) waits.push(leaveWait(snapshot.set, ordinal));
    const isPlanned = (wanted: Action['type']) =>
      planned.some((stage) =>
        stage.tasks.some(
          (task) => task.ordinal === ordinal && task.actions.some(({ type }) => type === wanted),
        ),
      );
    // An older revision may not read the member's data, so a pod that runs tries the hook first.
    const triesHook =
      pod && !cannotRun(pod) && leaveFailure(pod) === undefined && isPlanned('run-hook');
    if (obstacle !== undefined || triesHook || isPlanned('delete-pod')) continue;
    const action = pod
      ? restartOf(snapshot, pod, members)
      : creationOf(snapshot, ordinal, workingRevision(snapshot, members));
    if (action) tasks.push({ ordinal, actions: [action] });
  }
  return { stages: tasks.length > 0 ? [{ step: 'condemned', order: 'serial', tasks }] : [], waits };
}

/**
 * Returns the update revision, unless no member is known to work with it and some member works with
 * another revision. In that case it returns the other revision. During an outage no member works,
 * so the result is undefined until one of them at least keeps running with the update revision.
 */
function workingRevision(
  snapshot: Snapshot,
  members: readonly Member[],
): ControllerRevision | undefined {
  const {
    revisions: { update },
    nowMs,
  } = snapshot;
  const { working, revisions } = historyOf(snapshot);
  const names = members.flatMap(({ pod, ordinal }) => {
    if (pod && isRunningReady(pod) && !isFlapping(pod, nowMs)) return revisionOf(pod);
    return working.has(ordinal) ? revisions.get(ordinal) : [];
  });
  if (names.includes(nameOf(update)) || members.length === 0) return update;
  const runsUpdate = ({ pod }: Member) =>
    pod && revisionOf(pod) === nameOf(update) && runningSteadilyFromMs(pod) <= nowMs;
  return revisionNamed(snapshot, names[0]) ?? (members.some(runsUpdate) ? update : undefined);
}

/**
 * True if a removed member would have to go backwards, although it has passed its startupProbe and
 * so may have converted its data (OS-337).
 */
export function keepsRevision(snapshot: Snapshot, pod: Pod, members: readonly Member[]): boolean {
  if (!hasPassedStartup(pod)) return false;
  const own = revisionNamed(snapshot, revisionOf(pod));
  const working = workingRevision(snapshot, members) ?? snapshot.revisions.current;
  return own !== undefined && own.revision > working.revision;
}

function creationOf(
  snapshot: Snapshot,
  ordinal: number,
  working = snapshot.revisions.current,
): Action {
  const revision = revisionNamed(snapshot, historyOf(snapshot).revisions.get(ordinal)) ?? working;
  const pod = withGuard(
    snapshot,
    withLeavingMark(snapshot, buildMemberPod(snapshot.set, ordinal, revision)),
  );
  return {
    type: 'create-pod',
    pod,
    claims: claimChanges(snapshot, ordinal, undefined, { isNeeded: true }),
  };
}

/**
 * Deletes the pod so that it is recreated, if it has terminated, or if it is broken and was not
 * built from the `working` revision.
 */
function restartOf(snapshot: Snapshot, pod: Pod, members: readonly Member[]): Action | undefined {
  const { set, nowMs } = snapshot;
  const working = workingRevision(snapshot, members);
  const mayBeLeaving = isLeaving(set, pod) && !isPending(pod) && leaveFailure(pod) === undefined;
  // An edit that cannot give the pod a node would not help, and may cost the quorum its vote.
  const needsOnlyNode =
    working === snapshot.revisions.update && waitsForNode(pod) && !mayFitOtherNodes(snapshot, pod);
  const needsWorkingRevision =
    working &&
    revisionOf(pod) !== nameOf(working) &&
    !needsOnlyNode &&
    !keepsRevision(snapshot, pod, members);
  const isOutdated = needsWorkingRevision || !matchesOverridesAndVolumes(set, pod, ordinalOf(pod));
  const needsRestart = isTerminal(pod) || (isOutdated && failsToStart(pod, nowMs) && !mayBeLeaving);
  if (!needsRestart || isTerminating(pod)) return undefined;
  return { type: 'delete-pod', name: nameOf(pod), uid: uidOf(pod), why: 'condemned' };
}

/** Why the hook has not succeeded; undefined while nothing is known to be wrong. */
export function leaveProblemOf({ pod, obstacle }: PendingLeave): string | undefined {
  if (obstacle !== undefined) return `it cannot be started, because ${obstacle}`;
  if (!pod) return 'its pod has to be created again';
  if (isTerminating(pod)) return 'its pod has to terminate, and is then created again';
  return pod.status?.phase === 'Running'
    ? undefined
    : (problemOf(pod) ?? 'its pod has yet to start');
}

export const pendingLeaveMessage = (set: AnySet, owed: PendingLeave) =>
  `${podNameOf(set, owed.ordinal)} has yet to run hooks.leave: ${leaveProblemOf(owed)}`;

/**
 * The wait that blocks an update while a removed member is down, because that member is still a
 * voter until it has left. A set with `minAvailable` counts the member in its quorum instead.
 */
export function missingVoterWait(snapshot: Snapshot): Wait | undefined {
  if (snapshot.set.spec?.minAvailable !== undefined) return undefined;
  const down = pendingLeaves(snapshot).find(
    ({ pod }) => !pod || isTerminating(pod) || !isRunningReady(pod),
  );
  return down && leaveWait(snapshot.set, down.ordinal);
}
