// Step 3: pods of an old revision are deleted, from the highest ordinal down, so that step 1
// recreates them at the update revision (SS-431 … SS-461, SS-471).
import { isOrdered } from '../../../core/api/ordinal/any-set.ts';
import { ordinalStart } from '../../../core/api/ordinal/members.ts';
import { firstOrdinalToUpdate } from '../../../core/api/ordinal/update-reach.ts';
import { internedNameOf } from './cache/pod-facts.ts';
import { firstIndexFromOrdinal, type FoundMembers } from './find-members.ts';
import type { Member } from './member.ts';
import { isUpdatedOutOfOrder, restrictUpdate, withLeaderLast } from './ordinalset-updates.ts';
import type { ScaleDownStep } from './remove-condemned.ts';
import type { Snapshot, PlanContribution } from './snapshot.ts';
import { hasUpdateBudget, maxUnavailableOf, updateStep, type UpdateDecision } from './update.ts';
import { outdatedWaits } from './waits/update-waits.ts';

export function updateOutdated(
  snapshot: Snapshot,
  found: FoundMembers,
  { blocker }: Pick<ScaleDownStep, 'blocker'>,
): PlanContribution {
  // SS-340: scaling comes first. SS-471: with the strategy OnDelete, only the user deletes pods.
  if (blocker || snapshot.set.spec?.updateStrategy?.type === 'OnDelete') {
    const closed = blocker && ({ gate: 'ScalingFirst', blocker } as const);
    return { stages: [], waits: outdatedWaits(snapshot, found, closed) };
  }
  const decided = hasUpdateBudget(snapshot)
    ? severalAtOnce(snapshot, found)
    : oneByOne(snapshot, found);
  return updateStep(snapshot, found, restrictUpdate(snapshot, found, decided));
}

/**
 * SS-431, SS-432: the guarantee of order. The highest outdated pod is deleted, but only when all
 * members above it are updated and available.
 */
function oneByOne(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const update = internedNameOf(snapshot.revisions.update);
  const gate = 'UpdateOrder';
  for (const member of unfinishedMembers(snapshot, found)) {
    const isOld = member.revisionName !== update;
    if (isOld && !member.isDeleting) return { deletions: [member], awaited: member, gate };
    if (member.unavailable) return { deletions: [], awaited: member, gate };
  }
  return { deletions: [], awaited: undefined, gate };
}

/** The members at or above the partition that are not both updated and settled, highest first. */
function unfinishedMembers({ set, revisions }: Snapshot, found: FoundMembers): Member[] {
  const { members } = found;
  const update = internedNameOf(revisions.update);
  const first = firstIndexFromOrdinal(members, firstOrdinalToUpdate(set, ordinalStart(set)));
  const unfinished: Member[] = [];
  for (let index = members.length - 1; index >= first; index--) {
    const isDone = found.revisions[index] === update && members[index]?.isSettled;
    if (!isDone) unfinished.push(members[index] as Member);
  }
  return withLeaderLast(set, unfinished);
}

/** Up to `count` outdated members that are not terminating yet, highest first. */
function outdatedMembers(snapshot: Snapshot, found: FoundMembers, count = Infinity): Member[] {
  const update = internedNameOf(snapshot.revisions.update);
  const old: Member[] = [];
  for (const member of unfinishedMembers(snapshot, found)) {
    if (old.length >= count) break;
    if (isUpdatedOutOfOrder(found, member)) continue;
    if (member.revisionName !== update && !member.isDeleting) old.push(member);
  }
  return old;
}

/** The update with `maxUnavailable`, which Kubernetes 1.37 has changed for the policy Parallel. */
function severalAtOnce(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const { set, options } = snapshot;
  const hasTwoPhases =
    options.emulatedVersion !== '1.36' && !isOrdered(set) && set.kind !== 'OrdinalSet';
  return hasTwoPhases ? twoPhases(snapshot, found) : withinBudget(snapshot, found);
}

/** SS-452, SS-453: deletes the highest outdated pods, as far as `maxUnavailable` allows. */
function withinBudget(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const { unavailable } = found;
  const gate = 'UpdateBudget';
  const budget = maxUnavailableOf(snapshot.set) - unavailable.length;
  if (budget <= 0) return { deletions: [], awaited: unavailable[0], gate };
  const deletions = outdatedMembers(snapshot, found, budget);
  return { deletions, awaited: deletions[0] ?? unavailable[0], gate };
}

/**
 * SS-456: first deletes the outdated pods that are unavailable, regardless of `maxUnavailable`.
 * Then it deletes available outdated pods, as far as `maxUnavailable` allows.
 */
function twoPhases(snapshot: Snapshot, found: FoundMembers): UpdateDecision {
  const { members, unavailable } = found;
  const update = internedNameOf(snapshot.revisions.update);
  const gate = 'UpdateBudget';
  const isOld = (member: Member) => member.revisionName !== update && !member.isDeleting;
  const brokenOld = unavailable.filter(isOld);
  const budget = maxUnavailableOf(snapshot.set) - unavailable.length;
  if (budget <= 0 && brokenOld.length === 0)
    return { deletions: [], awaited: unavailable[0], gate };
  const old = outdatedMembers(snapshot, found);
  const broken = worthDeleting(
    snapshot,
    members,
    old.filter((member) => member.unavailable),
  );
  const available = old.filter((member) => !member.unavailable).slice(0, Math.max(budget, 0));
  const deletions = [...broken, ...available];
  return { deletions, awaited: deletions[0] ?? unavailable[0], gate };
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
  const current = internedNameOf(revisions.current);
  if (set.spec?.updateStrategy?.rollingUpdate || current === internedNameOf(revisions.update)) {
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
