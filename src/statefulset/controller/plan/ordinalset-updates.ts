// What an OrdinalSet decides differently in step 3 (update-outdated.ts). None of these functions
// changes the plan of a StatefulSet.
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isInUpdateRange } from '../../../core/api/ordinal/update-reach.ts';
import { isLeaderPod } from '../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import { internedNameOf } from './cache/pod-facts.ts';
import type { FoundMembers } from './find-members.ts';
import type { Member } from './member.ts';
import { missingVoterWait } from './membership/restart-to-leave.ts';
import { spareBesideOffline } from './ordinals.ts';
import { crashingMember } from './rollout/down-members.ts';
import { groupSetToWaitFor } from './rollout/group.ts';
import { isBeingResized, isResizable } from './rollout/resize.ts';
import { verificationOf } from './rollout/verify.ts';
import type { Snapshot } from './snapshot.ts';
import type { UpdateDecision } from './update.ts';
import { waitForSelf, podWaitKey, updateBlocker, type WaitCause } from './waits/waits.ts';

/** OS-306: moves the leader to the end, and otherwise keeps the order. */
export function withLeaderLast(set: AnySet, members: Member[]): Member[] {
  if (!set.spec?.leader) return members;
  const isLeader = ({ pod }: Member) => pod !== undefined && isLeaderPod(set, pod);
  return [...members.filter((member) => !isLeader(member)), ...members.filter(isLeader)];
}

/** OS-302: `decideDownMembers` decides which of the members that are down get the revision. */
export const isUpdatedOutOfOrder = ({ downMembers }: FoundMembers, { pod }: Member) =>
  downMembers !== undefined && !(pod && isRunningReady(pod));

/** Removes the deletions that have to wait. A resize in place continues once it has begun. */
export function restrictUpdate(
  snapshot: Snapshot,
  found: FoundMembers,
  wanted: UpdateDecision,
): UpdateDecision {
  const decided = keepMajority(snapshot, found, leaderAlone(snapshot, found, wanted));
  const closed = gateForAllMembers(snapshot, found);
  if (!closed) return decided;
  const deletions = decided.deletions.filter((member) => isBeingResized(snapshot, member));
  return { ...decided, deletions, closed };
}

/** OS-323: the update and the offline members together must leave a majority. */
function keepMajority(
  snapshot: Snapshot,
  { unavailable }: FoundMembers,
  decided: UpdateDecision,
): UpdateDecision {
  const { set } = snapshot;
  const spare = spareBesideOffline(set);
  if (spare === Infinity) return decided;
  const held = decided.deletions
    .filter(({ pod, ordinal }) => !pod || !isResizable(snapshot, pod, ordinal))
    .slice(Math.max(spare - unavailable.length, 0));
  if (held.length === 0) return decided;
  const deletions = decided.deletions.filter((member) => !held.includes(member));
  if (spare > 0) return { ...decided, deletions, awaited: deletions[0] ?? unavailable[0] };
  const blocker = waitForSelf('QuorumOfAll', `${set.kind}/${nameOf(set)}`);
  return { ...decided, deletions, closed: { gate: 'QuorumOfAll', blocker } };
}

/** OS-306: the leader is updated alone, once all other members are available to take over. */
function leaderAlone(
  { set, revisions }: Snapshot,
  { members, unavailable }: FoundMembers,
  decided: UpdateDecision,
): UpdateDecision {
  const isLeader = ({ pod }: Member) => pod !== undefined && isLeaderPod(set, pod);
  const leader = set.spec?.leader && decided.deletions.find(isLeader);
  if (!leader || leader.unavailable) return decided;
  const update = internedNameOf(revisions.update);
  const isAhead = (member: Member) =>
    member !== leader &&
    isInUpdateRange(set, member.ordinal) &&
    (member.unavailable || member.revisionName !== update);
  const hasCandidate = members.length === 1 || unavailable.length < members.length - 1;
  const ahead = members.find(isAhead) ?? (hasCandidate ? undefined : unavailable[0]);
  if (!ahead) return decided;
  const deletions = decided.deletions.filter((member) => member !== leader);
  return { ...decided, deletions, awaited: deletions[0] ?? ahead };
}

/** What keeps the update from taking down any member for now. */
function gateForAllMembers(
  snapshot: Snapshot,
  { members, downMembers }: FoundMembers,
): WaitCause | undefined {
  const ahead = groupSetToWaitFor(snapshot);
  if (ahead) return { gate: 'GroupTurn', blocker: { waitsFor: ahead, sinceMs: undefined } };
  const crashing = crashingMember(snapshot, downMembers);
  if (crashing) return { gate: 'UpdateBudget', blocker: updateBlocker(snapshot, crashing) };
  const voter = missingVoterWait(snapshot);
  if (voter) return { gate: 'UpdateOrder', blocker: voter };
  const [unverified] = verificationOf(snapshot, members).due;
  const blocker = unverified && waitForSelf('MemberVerifies', podWaitKey(unverified.podName));
  return blocker && { gate: 'UpdateOrder', blocker };
}
