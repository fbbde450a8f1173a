// Step 3: which pods of an old revision are deleted, so that they come back at the update revision
// (SS-431 … SS-461, SS-471).
import { shareOf } from '../../../core/api/meta/share.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isRunningReady } from '../../../core/workload/plan/pod-state.ts';
import { sharedNameOf } from './cache/pod-facts.ts';
import { staleClaim } from './claim-changes.ts';
import { indexFrom, type FoundMembers } from './find-members.ts';
import { leads } from './leader/leader-record.ts';
import type { Member } from './member.ts';
import { endPod } from './membership/hooks.ts';
import { missingVoterWait } from './membership/restart-to-leave.ts';
import { desiredOrdinals, isMonotonic, ordinalStart } from './ordinals.ts';
import type { Removal } from './remove-condemned.ts';
import { setAhead } from './rollout/group.ts';
import { firstToUpdate, isReached } from './rollout/reach.ts';
import { isBeingResized, resizeMember } from './rollout/resize.ts';
import { crashingMember } from './rollout/spread.ts';
import { verificationOf } from './rollout/verify.ts';
import type { Action, Snapshot, Step, Task, Wait } from './snapshot.ts';
import { planReservations } from './volumes/migration.ts';
import type { GateName } from './waits/gates.ts';
import { heldUpdates } from './waits/update-waits.ts';
import {
  hookWaits,
  memberBlocker,
  ownWait,
  podObject,
  podWait,
  type Blocker,
} from './waits/waits.ts';

interface UpdateDecision {
  /** Members whose pods are deleted now, in this order. */
  readonly deletions: readonly Member[];
  /** The member that the remaining outdated members wait for, if any. */
  readonly hold: Member | undefined;
  readonly gate: GateName;
}

export function updateOutdated(
  snapshot: Snapshot,
  found: FoundMembers,
  { blocker }: Removal,
): Step {
  // SS-340: scaling has to be done before an update deletes anything.
  if (blocker)
    return { stages: [], waits: heldUpdates(snapshot, found, { gate: 'ScalingFirst', blocker }) };
  const update = planUpdate(snapshot, found);
  const reservations = planReservations(snapshot, update.tasks);
  return {
    stages: [
      { step: 'migration', order: 'serial', tasks: reservations.tasks },
      { step: 'update', order: 'serial', tasks: reservations.updates },
    ],
    waits: [...reservations.waits, ...update.waits],
  };
}

export function planUpdate(
  snapshot: Snapshot,
  found: FoundMembers,
): { tasks: Task[]; waits: readonly Wait[] } {
  const { set, options } = snapshot;
  if (set.spec?.updateStrategy?.type === 'OnDelete') {
    return { tasks: [], waits: heldUpdates(snapshot, found, undefined) };
  }
  const decide = !hasUpdateBudget(snapshot)
    ? oneByOne
    : options.emulatedVersion === '1.37' && !isMonotonic(set) && set.kind !== 'OrdinalSet'
      ? twoPhases
      : withinBudget;
  const decided = leaderAlone(snapshot, found, decide(snapshot, found));
  const pause = pauseOf(snapshot, found);
  const deletions = pause
    ? decided.deletions.filter((member) => isBeingResized(snapshot, member))
    : decided.deletions;
  // A member without a pod normally gets one earlier in this plan, at the old revision, which is
  // then deleted here. If a stale PVC blocks that creation, skip the deletion. Upstream sends it
  // anyway, to no effect, but it could hit a pod that another client has just created.
  const there = deletions.filter((member) => member.pod || !staleClaim(snapshot, member));
  const tasks = there.map((member) => updateTask(snapshot, member));
  const resizing = new Map(
    there
      .filter((_, index) => tasks[index]?.actions.length === 0)
      .map((member) => [member, ownWait('MemberResizes', podObject(member.podName))]),
  );
  const without = new Set(deletions.map(({ ordinal }) => indexFrom(found.members, ordinal)));
  const { hold, gate } = decided;
  const blocker = hold && (resizing.get(hold) ?? holdBlocker(snapshot, hold));
  const held = pause ?? (blocker && { gate, blocker });
  return {
    tasks: tasks.filter(({ actions }) => actions.length > 0),
    waits: [
      ...resizing.values(),
      ...hookWaits(tasks),
      ...heldUpdates(snapshot, { ...found, without }, held),
    ],
  };
}

/** OS-332: the feature gate concerns StatefulSets only. */
export const hasUpdateBudget = ({ set, options }: Snapshot) =>
  options.maxUnavailable || set.kind === 'OrdinalSet';

/** What keeps the update from taking down any member for now. */
function pauseOf(
  snapshot: Snapshot,
  { members, spread }: FoundMembers,
): { gate: GateName; blocker: Blocker } | undefined {
  const ahead = setAhead(snapshot);
  if (ahead) return { gate: 'GroupTurn', blocker: { waitsFor: ahead, sinceMs: undefined } };
  const crashing = crashingMember(snapshot, spread);
  if (crashing) return { gate: 'UpdateBudget', blocker: holdBlocker(snapshot, crashing) };
  const voter = missingVoterWait(snapshot);
  if (voter) return { gate: 'UpdateOrder', blocker: voter };
  const [unverified] = verificationOf(snapshot, members).due;
  const blocker = unverified && ownWait('MemberVerifies', podObject(unverified.podName));
  return blocker && { gate: 'UpdateOrder', blocker };
}

/** The task has no action while the member is being resized in place. */
function updateTask(snapshot: Snapshot, member: Member): Task {
  const { podName: name, pod, ordinal } = member;
  const deletion = (): Action =>
    pod
      ? endPod(snapshot, pod, 'update')
      : { type: 'delete-pod', name, uid: undefined, why: 'update' };
  return { ordinal, actions: resizeMember(snapshot, member) ?? [deletion()] };
}

/** SS-451: an absent value is 1, percentages round down, and the result is at least 1. */
export function maxUnavailableOf(set: AnySet): number {
  const value = set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  return Math.max(shareOf(value, desiredOrdinals(set).count, 'down'), 1);
}

/** Members that the rollout is not done with, highest first; a leader comes last (OS-306). */
function targets({ set, revisions }: Snapshot, found: FoundMembers): Member[] {
  const { members } = found;
  const update = sharedNameOf(revisions.update);
  const first = indexFrom(members, firstToUpdate(set, ordinalStart(set)));
  const reached: Member[] = [];
  for (let index = members.length - 1; index >= first; index--) {
    const isDone = found.revisions[index] === update && members[index]?.isSettled;
    if (!isDone) reached.push(members[index] as Member);
  }
  if (!set.spec?.leader) return reached;
  const isLeader = ({ pod }: Member) => pod !== undefined && leads(set, pod);
  return [...reached.filter((member) => !isLeader(member)), ...reached.filter(isLeader)];
}

/** Up to `count` outdated members that are not terminating yet. */
function oldTargets(snapshot: Snapshot, found: FoundMembers, count = Infinity): Member[] {
  const update = sharedNameOf(snapshot.revisions.update);
  const old: Member[] = [];
  for (const member of targets(snapshot, found)) {
    if (old.length >= count) break;
    // OS-302: skip an OrdinalSet's members that are already down, because `spreadOf` decides which
    // of them get the update revision.
    if (found.spread && !(member.pod && isRunningReady(member.pod))) continue;
    if (member.revisionName !== update && !member.isDeleting) old.push(member);
  }
  return old;
}

/** OS-306: the leader is updated alone, once all other members are available to take over. */
function leaderAlone(
  { set, revisions }: Snapshot,
  { members, unavailable }: FoundMembers,
  decided: UpdateDecision,
): UpdateDecision {
  const isLeader = ({ pod }: Member) => pod !== undefined && leads(set, pod);
  const leader = set.spec?.leader && decided.deletions.find(isLeader);
  if (!leader || leader.unavailable) return decided;
  const update = sharedNameOf(revisions.update);
  const isAhead = (member: Member) =>
    member !== leader &&
    isReached(set, member.ordinal) &&
    (member.unavailable || member.revisionName !== update);
  const hasCandidate = members.length === 1 || unavailable.length < members.length - 1;
  const ahead = members.find(isAhead) ?? (hasCandidate ? undefined : unavailable[0]);
  if (!ahead) return decided;
  const deletions = decided.deletions.filter((member) => member !== leader);
  return { ...decided, deletions, hold: deletions[0] ?? ahead };
}

/** SS-431, SS-432: one deletion per sync; an unavailable member on the way stops the scan. */
function oneByOne(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const update = sharedNameOf(snapshot.revisions.update);
  const gate = 'UpdateOrder';
  for (const member of targets(snapshot, found)) {
    const isOld = member.revisionName !== update;
    if (isOld && !member.isDeleting) return { deletions: [member], hold: member, gate };
    if (member.unavailable) return { deletions: [], hold: member, gate };
  }
  return { deletions: [], hold: undefined, gate };
}

/** SS-452, SS-453: deletes the highest outdated pods, as far as `maxUnavailable` allows. */
function withinBudget(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const { unavailable } = found;
  const gate = 'UpdateBudget';
  const budget = maxUnavailableOf(snapshot.set) - unavailable.length;
  if (budget <= 0) return { deletions: [], hold: unavailable[0], gate };
  const deletions = oldTargets(snapshot, found, budget);
  return { deletions, hold: deletions[0] ?? unavailable[0], gate };
}

/**
 * SS-456: first deletes the outdated pods that are unavailable, regardless of `maxUnavailable`.
 * Then it deletes available outdated pods, as far as `maxUnavailable` allows.
 */
function twoPhases(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const { members, unavailable } = found;
  const update = sharedNameOf(snapshot.revisions.update);
  const gate = 'UpdateBudget';
  const isOld = (member: Member) => member.revisionName !== update && !member.isDeleting;
  const brokenOld = unavailable.filter(isOld);
  const budget = maxUnavailableOf(snapshot.set) - unavailable.length;
  if (budget <= 0 && brokenOld.length === 0) return { deletions: [], hold: unavailable[0], gate };
  const old = oldTargets(snapshot, found);
  const broken = worthDeleting(
    snapshot,
    members,
    old.filter((member) => member.unavailable),
  );
  const available = old.filter((member) => !member.unavailable).slice(0, Math.max(budget, 0));
  const deletions = [...broken, ...available];
  return { deletions, hold: deletions[0] ?? unavailable[0], gate };
}

/**
 * Filters out the broken pods that would come back at the same revision. Without a `rollingUpdate`
 * block, SS-422 recreates a pod at the current revision while enough other pods have it, so
 * deleting such a pod before it is ready would loop forever.
 */
function worthDeleting(
  snapshot: Snapshot,
  members: readonly Member[],
  broken: readonly Member[],
): readonly Member[] {
  const { set, revisions } = snapshot;
  const current = sharedNameOf(revisions.current);
  if (set.spec?.updateStrategy?.rollingUpdate || current === sharedNameOf(revisions.update)) {
    return broken;
  }
  const isCurrent = (member: Member) =>
    member.pod !== undefined && member.revisionName === current && !member.isDeleting;
  const leavesCurrent = members.filter(
    (member) => isCurrent(member) && !broken.includes(member),
  ).length;
  const boundary = ordinalStart(set) + leavesCurrent;
  const kept = broken.filter((member) => member.ordinal >= boundary);
  return kept.length === broken.length ? broken : worthDeleting(snapshot, members, kept);
}

function holdBlocker(snapshot: Snapshot, member: Member): Blocker {
  return memberBlocker(member, member.pod && podWait(snapshot, member.pod));
}
