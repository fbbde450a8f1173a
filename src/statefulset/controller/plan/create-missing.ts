// Step 1: every member gets its pod, in order (SS-306 … SS-315, SS-320 … SS-327).
import type { Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { isOrdered } from '../../../core/api/ordinal/any-set.ts';
import { isPending, isTerminal } from '../../../core/workload/plan/pod-state.ts';
import { claimChanges, claimsMatchPolicy, needsNoChange, staleClaim } from './claim-changes.ts';
import { startCreation, type CreationStep } from './creation.ts';
import type { FoundMembers } from './find-members.ts';
import { deletionOf, type Member, type MemberDecision } from './member.ts';
import { membersPastBlocker, newPodOf, planOrdinalSetMember } from './ordinalset-members.ts';
import { planRepair } from './repair-pod.ts';
import type { Action, Snapshot } from './snapshot.ts';
import { claimWait, podWait } from './waits/waits.ts';

export function createMissing(snapshot: Snapshot, found: FoundMembers): CreationStep {
  const creation = startCreation(snapshot, found);
  const decide = (member: Member) =>
    planOrdinalSetMember(snapshot, member, found) ?? planMember(snapshot, member, found);

  for (const member of creation.fromLowestOrdinal()) {
    const decision = decide(member);
    creation.add(member, decision);
    // This is the guarantee of order (SS-303): while a member has no pod, or one that is not
    // available, the members with higher ordinals wait. The policy Parallel continues (SS-315).
    if (decision.blocksNextMembers && isOrdered(snapshot.set)) {
      for (const other of membersPastBlocker(snapshot, found, member)) {
        creation.addActions(other, decide(other));
      }
      return creation.blockedBy(member, decision);
    }
  }
  return creation.finished();
}

const NOTHING: MemberDecision = { actions: [], blocksNextMembers: false, wait: undefined };

/** Creates a missing pod, deletes one that has ended, and otherwise waits for it or repairs it. */
function planMember(snapshot: Snapshot, member: Member, found: FoundMembers): MemberDecision {
  const { pod, ordinal } = member;
  if (!pod) return planMissing(snapshot, member, found);
  if (member.isSettled && claimsMatchPolicy(snapshot, ordinal, pod)) return NOTHING;

  const wait = podWait(snapshot, pod);
  if (isTerminal(pod)) {
    // SS-306: a later sync creates the replacement, after the pod object is gone.
    const actions = isTerminating(pod) ? [] : [deletionOf(pod, 'terminal')];
    return { actions, blocksNextMembers: true, wait };
  }
  const actions = isPending(pod) ? repairClaims(snapshot, ordinal, pod) : [];
  if (wait && isOrdered(snapshot.set)) return { actions, blocksNextMembers: true, wait };
  const repair = planRepair(snapshot, { ordinal, pod }, { skipsClaims: actions.length > 0 });
  return { actions: repair ? [...actions, repair] : actions, blocksNextMembers: false, wait };
}

/** SS-258, SS-308: a missing member gets its PVCs and its pod, but not while a PVC is stale. */
function planMissing(snapshot: Snapshot, member: Member, found: FoundMembers): MemberDecision {
  const stale = staleClaim(snapshot, member);
  if (stale) {
    const wait = claimWait(member, 'ClaimStale', nameOf(stale));
    return { actions: [], blocksNextMembers: true, wait };
  }
  const claims = claimChanges(snapshot, member.ordinal, undefined);
  const [terminating] = claims.terminating;
  return {
    actions: [{ type: 'create-pod', pod: newPodOf(snapshot, member, found), claims }],
    blocksNextMembers: true,
    wait:
      terminating === undefined ? undefined : claimWait(member, 'ClaimTerminating', terminating),
  };
}

/** SS-212: a Pending pod may be waiting for a PVC that is missing. */
function repairClaims(snapshot: Snapshot, ordinal: number, pod: Pod): Action[] {
  const claims = claimChanges(snapshot, ordinal, pod);
  return needsNoChange(claims) ? [] : [{ type: 'repair-claims', claims }];
}
