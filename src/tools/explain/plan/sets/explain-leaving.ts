// Explains members whose `hooks.leave` has begun: why they still exist, what happens to their data,
// and how to keep them (OS-307, OS-308).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  CANCEL_LEAVE,
  hasLeft,
  isLeaveCancelled,
} from '../../../../core/api/ordinal/hook-marks.ts';
import { claimNames, desiredOrdinals, podNameOf } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { skipLeaveAnnotation } from '../../../../core/api/ordinal/skip-leave.ts';
import { hasStarted, isBroken, isFlapping } from '../../../../core/workload/plan/pod-health.ts';
import { claimsOfOrdinal } from '../../../../statefulset/controller/plan/claim-changes.ts';
import {
  leaveFailure,
  leaveObstacle,
  leavingPods,
  leavingWithoutPod,
} from '../../../../statefulset/controller/plan/membership/leave.ts';
import {
  pendingLeaves,
  leaveProblemOf,
} from '../../../../statefulset/controller/plan/membership/restart-to-leave.ts';
import { leftMembersWithClaims } from '../../../../statefulset/controller/plan/membership/started-members.ts';
import type { Snapshot, Wait } from '../../../../statefulset/controller/plan/snapshot.ts';
import { podWaitKey } from '../../../../statefulset/controller/plan/waits/waits.ts';
import { kubectl } from '../command.ts';
import { pendingDeletions } from '../forecast/pending-deletions.ts';
import { claimsText, truncatedListText, makeReason, type Reason, type Step } from '../reason.ts';

export const isLeavingWait = ({ gate }: Wait) =>
  gate === 'MemberLeaves' || gate === 'LeaveUnfinished';

const isWanted = (set: AnySet, pod: Pod) => desiredOrdinals(set).isMember(ordinalOf(pod));

function fateOfData(snapshot: Snapshot, ordinal: number): string {
  const claims = claimNames(snapshot.set, ordinal);
  const deleted = pendingDeletions(snapshot);
  const fate = !deleted
    ? 'may be deleted (whenScaled: Delete)'
    : claims.some((name) => deleted.includes(name))
      ? 'is deleted (whenScaled: Delete)'
      : 'is kept';
  return claims.length === 0 ? '' : `, and its data in ${truncatedListText(claims)} ${fate}`;
}

/** OS-336: the advice for skipping a `leave` hook that cannot succeed. */
function givingUp(set: AnySet, ordinal: number, remedy: string) {
  return {
    opens: `${remedy}. If it can never leave, remove it from the application's cluster yourself, and then give up the hook, which keeps its PVCs:`,
    commands: [kubectl('annotate', set, '--overwrite', skipLeaveAnnotation(set, [ordinal]))],
  };
}

/** Explains a removed member that still has to run `hooks.leave`, but has no running pod for it. */
export function explainPendingLeave(snapshot: Snapshot, ordinal: number) {
  const owed = pendingLeaves(snapshot).find((leave) => leave.ordinal === ordinal);
  const trouble = (owed && leaveProblemOf(owed)) ?? 'its pod has yet to start';
  const isStuck =
    owed?.obstacle !== undefined || (!!owed?.pod && isBroken(owed.pod, snapshot.nowMs));
  return {
    message: `it was removed, but has yet to run hooks.leave: ${trouble}`,
    ...givingUp(snapshot.set, ordinal, isStuck ? 'fix the cause' : 'wait for its pod'),
    byItself: !isStuck,
  };
}

/**
 * Explains a failing member that has returned on its old data after it left the application's
 * cluster. Many databases refuse to start on such data.
 */
export function explainOldData(pod: Pod, snapshot: Snapshot): Reason[] {
  const { set, nowMs } = snapshot;
  const ordinal = ordinalOf(pod);
  const fails = hasStarted(pod) && (isBroken(pod, nowMs) || isFlapping(pod, nowMs));
  if (
    !fails ||
    hasLeft(pod) ||
    !isWanted(set, pod) ||
    !leftMembersWithClaims(snapshot).includes(ordinal)
  )
    return [];
  const claims = claimsOfOrdinal(snapshot, ordinal);
  const reason = makeReason('DataOfLeftMember', {
    message: `it has left the application's cluster earlier (hooks.leave), and has returned on its old data in ${claimsText(claims.map(nameOf))}`,
    opens:
      'if its log shows that the application refuses that data, and the other members have it all, delete it, and the member joins as a new one:',
    commands: [
      ...claims.map((claim) => kubectl('delete', claim, '--wait=false')),
      kubectl('delete', pod),
    ],
  });
  return [reason];
}

export function explainLeavingPod(snapshot: Snapshot, pod: Pod) {
  const { set } = snapshot;
  const failure = leaveFailure(pod);
  const events = {
    opens: 'wait for the hook to succeed; the events show its progress:',
    commands: [kubectl('describe', set)],
    byItself: true,
  };
  if (!isWanted(set, pod) || hasLeft(pod)) {
    const then = isWanted(set, pod) ? 'is recreated as a new member' : 'is deleted';
    const message = `it is leaving the application's cluster (hooks.leave), and then ${then}`;
    if (failure === undefined) return { ...events, message };
    return {
      message: `${message}; the hook has failed (${failure})`,
      ...givingUp(
        set,
        ordinalOf(pod),
        'fix the cause, or take the change back and then cancel the leaving',
      ),
      byItself: false,
    };
  }
  const state = `it is still leaving, although the spec asks for it again: ${leaveObstacle(set, pod)}`;
  if (isLeaveCancelled(set, pod)) return { ...events, message: state };
  const outlook = set.spec?.hooks?.leave
    ? `. If the hook succeeds, it returns as a new member${fateOfData(snapshot, ordinalOf(pod))}`
    : '';
  const join = set.spec?.hooks?.join ? ', which runs hooks.join' : '';
  return {
    message: `${state}${outlook}`,
    opens: `to keep it with its data, check that the application can take it back, and cancel the leaving${join}:`,
    commands: [kubectl('annotate', pod, `${CANCEL_LEAVE}=true`)],
    byItself: false,
  };
}

/**
 * Notes on the leaving members that `waits` do not explain, because they have no pod or wait for
 * something else.
 */
export function notesOnLeaving(snapshot: Snapshot, waits: readonly Wait[]): string[] {
  const { set } = snapshot;
  const isExplained = (pod: Pod) =>
    waits.some((wait) => isLeavingWait(wait) && wait.object === podWaitKey(nameOf(pod)));
  const ofPods = leavingPods(snapshot)
    .filter((pod) => isWanted(set, pod) && !hasLeft(pod) && !isExplained(pod))
    .map((pod) => {
      const cancel = ` To keep it with its data, annotate its pod with ${CANCEL_LEAVE}=true.`;
      return `${nameOf(pod)}: ${explainLeavingPod(snapshot, pod).message}.${isLeaveCancelled(set, pod) ? '' : cancel}`;
    });
  const ofLost = leavingWithoutPod(snapshot).map((ordinal) => {
    const names = claimNames(set, ordinal);
    const claims = truncatedListText(names);
    const risk = (pendingDeletions(snapshot) ?? names).some((name) => names.includes(name))
      ? ' If the hook succeeds first, that data is deleted, unless you change whenScaled to Retain before the pod returns.'
      : '';
    return `${podNameOf(set, ordinal)} lost its pod before hooks.leave succeeded, so its data in ${claims} is kept. A new pod on that data continues to leave until you cancel that.${risk}`;
  });
  return [...ofPods, ...ofLost];
}

/** The steps to suggest when a forecast stops at a failing `leave` hook. */
export function stepsForFailingLeave(snapshot: Snapshot, waits: readonly Wait[]): Step[] {
  const objects = new Set(waits.filter(isLeavingWait).map(({ object }) => object));
  return snapshot.pods
    .filter((pod) => objects.has(podWaitKey(nameOf(pod))))
    .map((pod) => {
      const { message, opens, commands } = explainLeavingPod(snapshot, pod);
      return { how: `${nameOf(pod)}: ${message}; ${opens}`, commands };
    });
}
