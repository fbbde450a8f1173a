// Makes the leader hand over before a drain may evict it (OS-329). A drain starts evicting
// milliseconds after it cordons the node, so the leader is protected by a PDB in advance, and
// released after the hand-over.
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { HANDED_OVER_ANNOTATION } from '../../../../core/api/ordinal/any-set.ts';
import { isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { isInUpdateRange } from '../../../../core/api/ordinal/update-reach.ts';
import { formatTime, isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import type { FoundMembers } from '../find-members.ts';
import type { Member } from '../member.ts';
import { isBuiltBySet } from '../membership/hook-target.ts';
import { hookAction } from '../membership/hooks.ts';
import { budgetsSelectingPod, otherBudgets } from '../membership/other-budgets.ts';
import type { Snapshot, PlanStage } from '../snapshot.ts';

/**
 * The minimum time between two hand-overs by the same pod. The hook chooses the new leader, so two
 * members on cordoned nodes could otherwise pass the leadership back and forth forever.
 */
const ONCE_IN_MS = 300_000;

/**
 * The taints that mean that a node is being drained. Node autoscalers and the upgrade of an EKS
 * node group set these instead of cordoning the node.
 */
const DRAIN_TAINTS = new Set([
  'ToBeDeletedByClusterAutoscaler',
  'karpenter.sh/disrupted',
  'karpenter.sh/disruption',
  'eks.amazonaws.com/nodegroup=unschedulable',
]);

export const isCordoned = (node: Node | undefined) =>
  node?.spec?.unschedulable === true ||
  node?.spec?.taints?.some(
    ({ key, value }) => DRAIN_TAINTS.has(key) || DRAIN_TAINTS.has(`${key}=${value}`),
  ) === true;

export interface Drain {
  readonly stage: PlanStage;
  readonly protectedLeader?: string;
  /** When a leader that has recently handed over may be asked to do so again. */
  readonly dueAtMs?: number;
}

const NOTHING: Drain = { stage: { step: 'hand-over', order: 'serial', tasks: [] } };

/**
 * Plans the leader's protection from eviction, and its hand-over if its node is cordoned. `stages`
 * is the rest of the plan.
 */
export function planDrain(
  snapshot: Snapshot,
  found: FoundMembers,
  stages: readonly PlanStage[],
): Drain {
  const { set, isCordoned, nowMs } = snapshot;
  const hook = set.spec?.hooks?.handOver;
  if (!hook || !isCordoned) return NOTHING;
  const working = found.members.flatMap(({ pod, ordinal, isDeleting }) =>
    pod && !isDeleting && isRunningReady(pod) && !isLeaving(set, pod) ? [{ pod, ordinal }] : [],
  );
  const leader = working.find(({ pod }) => isLeaderPod(set, pod));
  if (!leader || !isBuiltBySet(snapshot, leader.pod)) return NOTHING;
  const { pod, ordinal } = leader;
  // Without a member to take over, waiting would block the drain forever.
  const canTakeOver = (other: Pod) => nodeOf(other) !== nodeOf(pod) && !isCordoned(nodeOf(other));
  if (!working.some((other) => canTakeOver(other.pod))) return NOTHING;
  const protection = mayProtect(snapshot, found, pod) && { protectedLeader: nameOf(pod) };
  const doneMs = parseTime(pod.metadata.annotations?.[HANDED_OVER_ANNOTATION]);
  if (doneMs !== undefined && nowMs - doneMs < ONCE_IN_MS && !isFutureTime(doneMs, nowMs)) {
    return { ...NOTHING, dueAtMs: doneMs + ONCE_IN_MS };
  }
  const isBusy = stages.some(({ tasks }) => tasks.some((task) => task.ordinal === ordinal));
  if (isBusy || !isCordoned(nodeOf(pod))) return { ...NOTHING, ...protection };
  const call = {
    hook,
    mark: 'hand-over for a drain',
    done: { [HANDED_OVER_ANNOTATION]: formatTime(nowMs) },
  };
  const tasks = [{ ordinal, actions: [hookAction(snapshot, pod, call)] }];
  return { stage: { ...NOTHING.stage, tasks }, ...protection };
}

const nodeOf = ({ spec }: Pod) => spec?.nodeName ?? '';

function mayProtect(
  snapshot: Snapshot,
  { members, condemned }: FoundMembers,
  leader: Pod,
): boolean {
  const { set, revisions } = snapshot;
  if (set.spec?.leader?.evictionPolicy === 'Allow') return false;
  // Do not add a second PDB, because the API server refuses to evict a pod that two PDBs select.
  if (budgetsSelectingPod(leader, otherBudgets(snapshot)).length > 0) return false;
  if (set.spec?.minAvailable === undefined) return true;
  // While the set is taking members down itself, its evictions need a single PDB that covers all
  // members (OS-311), so the leader gets no separate one.
  const update = internedNameOf(revisions.update);
  const isTakenDown = ({ pod, ordinal, revisionName }: Member) =>
    pod !== undefined &&
    (isLeaving(set, pod) || (revisionName !== update && isInUpdateRange(set, ordinal)));
  return condemned.length === 0 && !members.some(isTakenDown);
}
