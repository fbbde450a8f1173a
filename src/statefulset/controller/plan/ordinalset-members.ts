// What an OrdinalSet decides differently in step 1 (create-missing.ts). None of these functions
// changes the plan of a StatefulSet.
import type { Pod } from '../../../core/api/generated/types.ts';
import { isLeaving } from '../../../core/api/ordinal/hook-marks.ts';
import { revisionForNewPod } from '../../../core/api/ordinal/update-reach.ts';
import { cannotRun } from '../../../core/workload/plan/pod-health.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { withGuard } from './fencing/fence.ts';
import type { FoundMembers } from './find-members.ts';
import { leaderWaitOfReturning } from './leader/removed-members.ts';
import { deletionOf, type Member, type MemberDecision } from './member.ts';
import { joinCall, planJoining } from './membership/join.ts';
import { leaveFailure, withLeavingMark } from './membership/leave.ts';
import { planLeaving } from './membership/wanted-again.ts';
import { buildMemberPod } from './new-pod.ts';
import { mayPassBlocker } from './rollout/down-members.ts';
import { withHeldBackMark } from './rollout/held-back.ts';
import type { Action, Snapshot, Wait } from './snapshot.ts';
import { restartsForExpansion } from './volumes/growth.ts';
import { keepsOldVolume, migrationOf, planMigration } from './volumes/migration.ts';
import { volumeReplacementStepOf } from './volumes/replacement.ts';
import { replaceUnboundClaims } from './volumes/unbound-claims.ts';
import { waitForSelf, podWaitKey, podWait } from './waits/waits.ts';

const blocking = (actions: readonly Action[], wait: Wait | undefined): MemberDecision => ({
  actions,
  blocksNextMembers: true,
  wait,
});

/** The work that comes before a member's ordinary handling. Undefined if there is none. */
export function planOrdinalSetMember(
  snapshot: Snapshot,
  member: Member,
  { members, downMembers }: FoundMembers,
): MemberDecision | undefined {
  if (snapshot.set.kind !== 'OrdinalSet') return undefined;
  const { pod, podName, ordinal } = member;
  const replacement = volumeReplacementStepOf(snapshot, member, members);
  if (replacement && replacement.step !== 'held') {
    return blocking(replacement.actions, waitForSelf('MemberReplaced', podWaitKey(podName)));
  }

  const isUpdatedNow = downMembers?.toUpdate.has(ordinal) === true;
  // A rollout may replace a leaving pod only after its `leave` hook has failed or cannot run,
  // because the hook may run for hours while the member is unready.
  const mayInterrupt = pod && isUpdatedNow && (leaveFailure(pod) !== undefined || cannotRun(pod));
  const leaving =
    pod && isLeaving(snapshot.set, pod) && !mayInterrupt && planLeaving(snapshot, pod, members);
  if (leaving) return leaving;

  const election = !pod && leaderWaitOfReturning(snapshot, podName);
  if (election) return blocking([], election);

  const migration = pod && member.unavailable ? undefined : migrationOf(snapshot, member);
  if (migration) return planMigration(member, migration);
  const corrections = replaceUnboundClaims(snapshot, member);
  if (corrections.length > 0) return blocking(corrections, pod && podWait(snapshot, pod));

  if (!pod || isTerminal(pod)) return undefined;
  if (isUpdatedNow || restartsForExpansion(snapshot, member)) {
    return blocking([deletionOf(pod, 'update')], podWait(snapshot, pod));
  }
  const join = joinCall(snapshot, pod);
  return join && planJoining(snapshot, pod, join);
}

/**
 * The pod for a member that has none. In an OrdinalSet, the member may keep its revision (OS-334),
 * continue to leave (OS-308), and get a guard (OS-601).
 */
export function newPodOf(
  snapshot: Snapshot,
  { ordinal }: Member,
  { downMembers }: FoundMembers,
): Pod {
  const { set, revisions } = snapshot;
  const revision = downMembers?.kept.get(ordinal) ?? revisionForNewPod(set, ordinal, revisions);
  const pod = withHeldBackMark(snapshot, buildMemberPod(set, ordinal, revision), revision);
  return withGuard(snapshot, withLeavingMark(snapshot, pod));
}

/** OS-335: the unavailable members above `blocker` that a rollout still handles. */
export function membersPastBlocker(
  snapshot: Snapshot,
  { members, downMembers, unavailable }: FoundMembers,
  blocker: Member,
): Member[] {
  if (!downMembers) return [];
  return unavailable.filter(
    (member) =>
      member.ordinal > blocker.ordinal &&
      mayPassBlocker(snapshot, member, { blocker, downMembers }) &&
      !volumeReplacementStepOf(snapshot, member, members),
  );
}

/**
 * Defined if the member is to be replaced, or still keeps the old volume of a migration. Both
 * depend on how long members have been ready, so the set needs a timer (OS-406, OS-413).
 */
export function waitsForStableMembers(
  snapshot: Snapshot,
  member: Member,
  members: readonly Member[],
): { readonly wait?: Wait } | undefined {
  const replacement = volumeReplacementStepOf(snapshot, member, members);
  if (replacement?.step === 'held') {
    return { wait: waitForSelf('ReplacementHeld', podWaitKey(member.podName)) };
  }
  return replacement || (member.isSettled && keepsOldVolume(snapshot, member)) ? {} : undefined;
}
