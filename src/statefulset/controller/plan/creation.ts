// Collects the decisions of step 1 (create-missing.ts) into its tasks and waits.
import { isOrdered } from '../../../core/api/ordinal/any-set.ts';
import { isPending } from '../../../core/workload/plan/pod-state.ts';
import { claimsOfOrdinal } from './claim-changes.ts';
import { firstIndexFromOrdinal, type FoundMembers } from './find-members.ts';
import type { Member, MemberDecision } from './member.ts';
import { executionOrderOf } from './ordinals.ts';
import { waitsForStableMembers } from './ordinalset-members.ts';
import type { Snapshot, PlanContribution, MemberTask, Wait } from './snapshot.ts';
import { nextStableMs } from './volumes/stable-members.ts';
import {
  isHealthWait,
  memberBlocker,
  podWait,
  waitsForUnboundClaims,
  waitsOfBlockedRanges,
  type Blocker,
} from './waits/waits.ts';

export interface CreationStep extends PlanContribution {
  /** In an ordered set, what blocks the later steps. */
  readonly blocker: Blocker | undefined;
  /** The member that blocks the later steps, if the only cause is that its pod is unhealthy. */
  readonly unhealthy?: Member | undefined;
}

/**
 * The maximum number of pods that one plan creates, because each is built in memory. The next sync
 * plans the rest (OS-107).
 */
const CREATIONS_MAX = 5000;

export function startCreation(snapshot: Snapshot, { members, idle }: FoundMembers) {
  const tasks: MemberTask[] = [];
  const waits: Wait[] = [];
  let index = 0;
  let creations = 0;
  let laterStepsBlocker: Blocker | undefined;
  let needsTimer = false;

  function addActions({ ordinal }: Member, { actions }: MemberDecision): void {
    if (actions.length > 0) tasks.push({ ordinal, actions });
  }
  const result = (blocker: Blocker | undefined): CreationStep => ({
    stages: [{ step: 'replicas', order: executionOrderOf(snapshot.set), tasks }],
    waits,
    blocker,
    dueAtMs: needsTimer ? nextStableMs(snapshot, members) : undefined,
  });

  return {
    /** Skips the members that needed nothing in an earlier plan and have not changed since. */
    *fromLowestOrdinal(): Generator<Member> {
      for (index = idle.nextToExamine(0); index < members.length;) {
        const member = members[index] as Member;
        if (member.pod || creations < CREATIONS_MAX) yield member;
        index = idle.nextToExamine(index + 1);
      }
    },
    /** Records the decision for the member that `fromLowestOrdinal` has just yielded. */
    add(member: Member, decision: MemberDecision): void {
      const { actions, wait, blocksLaterSteps } = decision;
      const unstable = waitsForStableMembers(snapshot, member, members);
      if (unstable) needsTimer = true;
      else if (member.isSettled && actions.length === 0 && !wait) idle.noteIdle(index);
      if (unstable?.wait) waits.push(unstable.wait);
      if (wait) waits.push(wait, ...unboundClaimWaits(snapshot, member));
      if (actions[0]?.type === 'create-pod') creations++;
      addActions(member, decision);
      if (blocksLaterSteps && isOrdered(snapshot.set)) {
        laterStepsBlocker ??= memberBlocker(member, wait);
      }
    },
    addActions,
    blockedBy(member: Member, { wait }: MemberDecision): CreationStep {
      const blocker = memberBlocker(member, wait);
      waits.push(...waitsAbove(snapshot, members, { ordinal: member.ordinal, blocker }));
      const isUnhealthy = !laterStepsBlocker && wait && isHealthWait(wait);
      return { ...result(blocker), unhealthy: isUnhealthy ? member : undefined };
    },
    finished: () => result(laterStepsBlocker),
  };
}

/** Builds the waits of the members whose ordinals are above the member that blocks the sync. */
function waitsAbove(
  snapshot: Snapshot,
  members: readonly Member[],
  { ordinal, blocker }: { ordinal: number; blocker: Blocker },
): Wait[] {
  const open: number[] = [];
  for (let at = firstIndexFromOrdinal(members, ordinal + 1); at < members.length; at++) {
    if (!members[at]?.isSettled) open.push(at);
  }
  const missing = open.filter((at) => members[at]?.pod === undefined);
  const waits = waitsOfBlockedRanges({ members }, missing, { gate: 'EarlierSlot', blocker });
  for (const at of open) {
    const member = members[at] as Member;
    const wait = member.pod && podWait(snapshot, member.pod);
    if (wait) waits.push(wait, ...unboundClaimWaits(snapshot, member));
  }
  return waits;
}

function unboundClaimWaits(snapshot: Snapshot, { pod, ordinal }: Member): readonly Wait[] {
  return pod && isPending(pod) ? waitsForUnboundClaims(claimsOfOrdinal(snapshot, ordinal)) : [];
}
