// Turns the decision of step 3 (update-outdated.ts) into its tasks and waits.
import { resolveIntOrPercent } from '../../../core/api/meta/share.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { desiredOrdinals } from '../../../core/api/ordinal/members.ts';
import { staleClaim } from './claim-changes.ts';
import { firstIndexFromOrdinal, type FoundMembers } from './find-members.ts';
import type { Member } from './member.ts';
import { deletionOrHookAction } from './membership/hooks.ts';
import { resizeMember } from './rollout/resize.ts';
import type { Action, Snapshot, PlanContribution, MemberTask } from './snapshot.ts';
import { planReservations } from './volumes/migration.ts';
import type { GateName } from './waits/gates.ts';
import { outdatedWaits } from './waits/update-waits.ts';
import {
  hookWaits,
  waitForSelf,
  podWaitKey,
  updateBlocker,
  type WaitCause,
} from './waits/waits.ts';

export interface UpdateDecision {
  /** Members whose pods are deleted now, in this order. */
  readonly deletions: readonly Member[];
  /** The member that the remaining outdated members wait for at `gate`, if any. */
  readonly awaited: Member | undefined;
  readonly gate: GateName;
  /** What the outdated members of an OrdinalSet wait for instead. */
  readonly closed?: WaitCause;
}

/** OS-332: the feature gate concerns StatefulSets only. */
export const hasUpdateBudget = ({ set, options }: Snapshot) =>
  options.maxUnavailable || set.kind === 'OrdinalSet';

/** SS-451: an absent value is 1, percentages round down, and the result is at least 1. */
export function maxUnavailableOf(set: AnySet): number {
  const value = set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
  return Math.max(resolveIntOrPercent(value, desiredOrdinals(set).count, 'down'), 1);
}

export function updateStep(
  snapshot: Snapshot,
  found: FoundMembers,
  { deletions, awaited, gate, closed }: UpdateDecision,
): PlanContribution {
  // A member without a pod normally gets one earlier in this plan, at the old revision, which is
  // then deleted here. If a stale PVC blocks that creation, skip the deletion. Upstream sends it
  // anyway, to no effect, but it could hit a pod that another client has just created.
  const there = deletions.filter((member) => member.pod || !staleClaim(snapshot, member));
  const tasks = there.map((member) => updateTask(snapshot, member));
  const resizing = new Map(
    there
      .filter((_, index) => tasks[index]?.actions.length === 0)
      .map((member) => [member, waitForSelf('MemberResizes', podWaitKey(member.podName))]),
  );
  const without = new Set(
    deletions.map(({ ordinal }) => firstIndexFromOrdinal(found.members, ordinal)),
  );
  const blocker = awaited && (resizing.get(awaited) ?? updateBlocker(snapshot, awaited));
  const reservations = planReservations(
    snapshot,
    tasks.filter(({ actions }) => actions.length > 0),
  );
  return {
    stages: [
      { step: 'migration', order: 'serial', tasks: reservations.tasks },
      { step: 'update', order: 'serial', tasks: reservations.updates },
    ],
    waits: [
      ...reservations.waits,
      ...resizing.values(),
      ...hookWaits(tasks),
      ...outdatedWaits(snapshot, { ...found, without }, closed ?? (blocker && { gate, blocker })),
    ],
  };
}

/** The task has no action while the member is being resized in place. */
function updateTask(snapshot: Snapshot, member: Member): MemberTask {
  const { podName: name, pod, ordinal } = member;
  const deletion = (): Action =>
    pod
      ? deletionOrHookAction(snapshot, pod, 'update')
      : { type: 'delete-pod', name, uid: undefined, why: 'update' };
  return { ordinal, actions: resizeMember(snapshot, member) ?? [deletion()] };
}
