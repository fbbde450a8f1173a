// The leader hands over before a drain may evict it (OS-329). A drain evicts milliseconds after it
// has cordoned the node, so the leader is protected beforehand, and released after the hand-over.
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { HANDED_OVER } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime, liesAhead, parseTime } from '../../../../core/base/pure/time.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { sharedNameOf } from '../cache/pod-facts.ts';
import type { FoundMembers } from '../find-members.ts';
import type { Member } from '../member.ts';
import { isBuiltBySet } from '../membership/hook-target.ts';
import { isLeaving, runHook } from '../membership/hooks.ts';
import { budgetsOn, otherBudgets } from '../membership/other-budgets.ts';
import { isReached } from '../rollout/reach.ts';
import type { Snapshot, Stage } from '../snapshot.ts';
import { leads } from './leader-record.ts';

/** The hook chooses the new leader. Two members on cordoned nodes must not take turns forever. */
const ONCE_IN_MS = 300_000;

/** Node autoscalers taint a node instead of cordoning it. */
const DRAIN_TAINTS = new Set([
  'ToBeDeletedByClusterAutoscaler',
  'karpenter.sh/disrupted',
  'karpenter.sh/disruption',
]);

export const isCordoned = (node: Node | undefined) =>
  node?.spec?.unschedulable === true ||
  node?.spec?.taints?.some(({ key }) => DRAIN_TAINTS.has(key)) === true;

export interface Drain {
  readonly stage: Stage;
  readonly protectedLeader?: string;
  /** When a leader that has handed over before is asked again. */
  readonly dueAtMs?: number;
}

const NOTHING: Drain = { stage: { step: 'hand-over', order: 'serial', tasks: [] } };

/** `stages` is the rest of the plan. */
export function planDrain(
  snapshot: Snapshot,
  found: FoundMembers,
  stages: readonly Stage[],
): Drain {
  const { set, isCordoned, nowMs } = snapshot;
  const hook = set.spec?.hooks?.handOver;
  if (!hook || !isCordoned) return NOTHING;
  const working = found.members.flatMap(({ pod, ordinal, isDeleting }) =>
    pod && !isDeleting && isRunningReady(pod) && !isLeaving(set, pod) ? [{ pod, ordinal }] : [],
  );
  const leader = working.find(({ pod }) => leads(set, pod));
  if (!leader || !isBuiltBySet(snapshot, leader.pod)) return NOTHING;
  const { pod, ordinal } = leader;
  // Without a member to take over, waiting would block the drain forever.
  const canTakeOver = (other: Pod) => nodeOf(other) !== nodeOf(pod) && !isCordoned(nodeOf(other));
  if (!working.some((other) => canTakeOver(other.pod))) return NOTHING;
  const protection = mayProtect(snapshot, found, pod) && { protectedLeader: nameOf(pod) };
  const doneMs = parseTime(pod.metadata.annotations?.[HANDED_OVER]);
  if (doneMs !== undefined && nowMs - doneMs < ONCE_IN_MS && !liesAhead(doneMs, nowMs)) {
    return { ...NOTHING, dueAtMs: doneMs + ONCE_IN_MS };
  }
  const isBusy = stages.some(({ tasks }) => tasks.some((task) => task.ordinal === ordinal));
  if (isBusy || !isCordoned(nodeOf(pod))) return { ...NOTHING, ...protection };
  const call = { hook, mark: 'hand-over for a drain', done: { [HANDED_OVER]: formatTime(nowMs) } };
  const tasks = [{ ordinal, actions: [runHook(snapshot, pod, call)] }];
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
  // The API server answers with an error when a pod that two budgets select is evicted.
  if (budgetsOn(leader, otherBudgets(snapshot)).length > 0) return false;
  if (set.spec?.minAvailable === undefined) return true;
  // The set's own evictions need one budget over all members (OS-311).
  const update = sharedNameOf(revisions.update);
  const isTakenDown = ({ pod, ordinal, revisionName }: Member) =>
    pod !== undefined &&
    (isLeaving(set, pod) || (revisionName !== update && isReached(set, ordinal)));
  return condemned.length === 0 && !members.some(isTakenDown);
}
