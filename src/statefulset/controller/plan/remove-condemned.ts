// Step 2: pods outside the range are deleted, highest ordinal first (SS-328 … SS-339).
import type { Pod } from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../core/api/meta/object.ts';
import { isOrdered } from '../../../core/api/ordinal/any-set.ts';
import { isLeaving } from '../../../core/api/ordinal/hook-marks.ts';
import { ordinalOf } from '../../../core/api/ordinal/pod-identity.ts';
import { skipsLeave } from '../../../core/api/ordinal/skip-leave.ts';
import { failsToStart } from '../../../core/workload/plan/pod-health.ts';
import { holdsRemovals } from './acceptance/stalled-set.ts';
import { claimChanges } from './claim-changes.ts';
import type { CreationStep } from './creation.ts';
import type { FoundMembers } from './find-members.ts';
import { mayHoldOnlyCopy } from './leader/take-over.ts';
import { deletionOrHookAction } from './membership/hooks.ts';
import {
  mayScaleDownPastUnhealthy,
  removalOrder,
  removalWait,
} from './membership/removal-order.ts';
import { keepsRevision } from './membership/restart-to-leave.ts';
import { executionOrderOf } from './ordinals.ts';
import type { Snapshot, PlanContribution, MemberTask, Wait } from './snapshot.ts';
import type { GateName } from './waits/gates.ts';
import {
  hookWaits,
  waitForSelf,
  podWaitKey,
  podWait,
  setWaitKey,
  waitTargetOf,
  type Blocker,
} from './waits/waits.ts';

export interface ScaleDownStep extends PlanContribution {
  /** In an ordered set, what the update has to wait for. */
  readonly blocker: Blocker | undefined;
}

export function removeCondemned(
  snapshot: Snapshot,
  found: FoundMembers,
  { blocker, unhealthy }: CreationStep,
): ScaleDownStep {
  const { condemned } = found;
  if (holdsRemovals(snapshot.set) && condemned.length > 0) {
    const stalled = waitForSelf('SetStalled', setWaitKey(snapshot));
    return { stages: [], waits: condemnedWaits(condemned, 'SetStalled', stalled), blocker };
  }
  // SS-328: in an ordered set, no pod is removed until all members are available.
  if (blocker && !mayScaleDownPastUnhealthy(snapshot, condemned, unhealthy)) {
    return { stages: [], waits: condemnedWaits(condemned, 'SlotsFirst', blocker), blocker };
  }
  const order = executionOrderOf(snapshot.set);
  const scaleDown = (isOrdered(snapshot.set) ? planHighest : planTogether)(snapshot, found);
  return {
    stages: [
      { step: 'condemned-claims', order, tasks: planCondemnedClaims(snapshot, found) },
      { step: 'condemned', order, tasks: scaleDown.tasks },
    ],
    waits: scaleDown.waits,
    blocker: blocker ?? scaleDown.blocker,
  };
}

interface ScaleDown {
  readonly tasks: MemberTask[];
  readonly waits: readonly Wait[];
  readonly blocker: Blocker | undefined;
}

/** SS-330: the guarantee of order. Only the highest pod is deleted, and the others wait for it. */
function planHighest(snapshot: Snapshot, found: FoundMembers): ScaleDown {
  const { condemned, members } = found;
  const [highest, ...others] = condemned;
  if (!highest) return { tasks: [], waits: [], blocker: undefined };
  const wait = scaleDownWait(snapshot, highest, found) ?? removalWait(snapshot, members, highest);
  const gone = waitTargetOf('HigherCondemned', podWaitKey(nameOf(highest)));
  const blocker: Blocker = { waitsFor: gone, sinceMs: wait?.sinceMs };
  const behind = condemnedWaits(others, 'HigherCondemned', blocker);
  if (wait) return { tasks: [], waits: [wait, ...behind], blocker };
  const tasks = [deletion(snapshot, highest)];
  return { tasks, waits: [...hookWaits(tasks), ...behind], blocker };
}

/** With the policy Parallel, all are deleted at once, unless the set runs a database (OS-322). */
function planTogether(snapshot: Snapshot, { condemned, members }: FoundMembers): ScaleDown {
  const { now, later, first } = removalOrder(snapshot, condemned);
  const takeOvers = now.map((pod) => removalWait(snapshot, members, pod));
  const tasks = now.filter((_, at) => !takeOvers[at]).map((pod) => deletion(snapshot, pod));
  const going = condemned.filter(isTerminating).map((pod) => podWait(snapshot, pod));
  const gone = first && waitTargetOf('HigherCondemned', podWaitKey(nameOf(first)));
  const behind = gone ? { waitsFor: gone, sinceMs: undefined } : undefined;
  const waits = [
    ...[...going, ...takeOvers].filter((wait) => wait !== undefined),
    ...hookWaits(tasks),
    ...(behind ? condemnedWaits(later, 'HigherCondemned', behind) : []),
  ];
  return { tasks, waits, blocker: undefined };
}

/**
 * SS-256: the PVCs of all condemned pods are updated first. A leader without a successor keeps its
 * PVCs, whatever happens to its pod (OS-321).
 */
function planCondemnedClaims(
  snapshot: Snapshot,
  { condemned, members }: FoundMembers,
): MemberTask[] {
  return condemned.flatMap((pod) => {
    const ordinal = ordinalOf(pod);
    const isNeeded = mayHoldOnlyCopy(snapshot, members, pod);
    const changes = claimChanges(snapshot, ordinal, pod, { isNeeded });
    const claims = { ...changes, create: [], terminating: [] };
    if (claims.update.length === 0) return [];
    return [{ ordinal, actions: [{ type: 'update-claims' as const, claims }] }];
  });
}

function deletion(snapshot: Snapshot, pod: Pod): MemberTask {
  return { ordinal: ordinalOf(pod), actions: [deletionOrHookAction(snapshot, pod, 'condemned')] };
}

/**
 * SS-330, SS-332: an ordered set deletes one pod at a time, and an unhealthy pod only if it is the
 * first unavailable one.
 */
function scaleDownWait(
  snapshot: Snapshot,
  pod: Pod,
  { firstUnavailable, members }: FoundMembers,
): Wait | undefined {
  const own = podWait(snapshot, pod);
  if (!own || isTerminating(pod)) return own;
  // OS-318: with `minAvailable`, only the quorum check can delay this pod's deletion.
  if (snapshot.set.spec?.minAvailable !== undefined) return undefined;
  // OS-307: leaving can make a pod unready for good, so two such pods would wait for each other.
  if (isLeaving(snapshot.set, pod) || skipsLeave(snapshot.set, ordinalOf(pod))) return undefined;
  // No restart will repair this pod, so it tries its hook as it is.
  const staysBroken = failsToStart(pod, snapshot.nowMs) && keepsRevision(snapshot, pod, members);
  if (snapshot.set.spec?.hooks?.leave && staysBroken) return undefined;
  return nameOf(pod) === firstUnavailable ? undefined : { ...own, gate: 'NotFirstUnavailable' };
}

/**
 * Builds the waits of condemned pods that the same gate blocks, one for each run of consecutive
 * ordinals. `condemned` is in descending order.
 */
function condemnedWaits(
  condemned: readonly Pod[],
  gate: GateName,
  { waitsFor, sinceMs }: Blocker,
): Wait[] {
  const waits: Wait[] = [];
  let last: number | undefined;
  for (const [index, pod] of condemned.entries()) {
    const first = ordinalOf(pod);
    last ??= first;
    const next = condemned[index + 1];
    if (next && ordinalOf(next) === first - 1) continue;
    waits.push({
      object: podWaitKey(nameOf(pod)),
      ordinals: { first, last },
      gate,
      waitsFor,
      sinceMs,
    });
    last = undefined;
  }
  return waits;
}
