// User-defined hooks that must succeed in a member before its pod is deleted (OS-307 … OS-309,
// OS-321).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  CANCEL_LEAVE,
  HOOK_DONE,
  HOOK_DONE_AT,
  isLeaveCancelled,
  isLeaving,
  LEAVE_FAILED,
  LEAVING_ANNOTATION,
} from '../../../../core/api/ordinal/hook-marks.ts';
import { desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { skipsLeave } from '../../../../core/api/ordinal/skip-leave.ts';
import { isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import type { Action, HookCall, Snapshot, PlanStage } from '../snapshot.ts';
import { isBuiltBySet, withDefaultHookContainer } from './hook-target.ts';

const HAND_OVER = 'hand-over ';

/**
 * Builds the call that cancels a leave and runs `hooks.join`. It is a hook call even without that
 * hook, because a pod's calls run one at a time, so it waits for a running `leave` that may still
 * succeed.
 */
function stayCall({ spec }: AnySet): HookCall {
  const join = spec?.hooks?.join;
  const cleared = { [LEAVING_ANNOTATION]: null, [LEAVE_FAILED]: null, [CANCEL_LEAVE]: null };
  const done = { ...cleared, [HOOK_DONE]: join ? 'join' : null };
  return { hook: join ?? { command: [] }, mark: 'stay', done };
}

/**
 * How long a completed hand-over stays valid. It expires because the member may be elected leader
 * again before its pod is deleted.
 */
const HANDED_OVER_MS = 60_000;

/** Why a pod is deleted: its ordinal is no longer wanted, or it is recreated for an update. */
type Why = 'condemned' | 'update';

/** The deletion of a pod, or the hook that has to come before it. */
export function deletionOrHookAction(snapshot: Snapshot, pod: Pod, why: Why): Action {
  if (isLeaveCancelled(snapshot.set, pod) && pod.status?.phase === 'Running') {
    return hookAction(snapshot, pod, stayCall(snapshot.set));
  }
  const calls = callsBefore(snapshot, pod, why);
  // For a leader, a successful `leave` stays valid only as long as the hand-over before it.
  const expires = calls.some(({ mark }) => mark.startsWith(HAND_OVER));
  const done = calls.findLastIndex(({ mark }) => isDone(snapshot, pod, { mark, expires }));
  const call = calls[done + 1];
  return call
    ? hookAction(snapshot, pod, call)
    : { type: 'delete-pod', name: nameOf(pod), uid: uidOf(pod), why };
}

export function hookAction(snapshot: Snapshot, pod: Pod, call: HookCall): Action {
  const hook = withDefaultHookContainer(snapshot, pod, call.hook);
  const refusal = 'hooks run only in pods that were built from a revision of the set';
  return {
    type: 'run-hook',
    pod,
    call: { ...call, hook, ...(!isBuiltBySet(snapshot, pod) && { refusal }) },
  };
}

/** True for a leader that is not deleted before its hook `handOver` has succeeded. */
export function awaitsHandOver(snapshot: Snapshot, pod: Pod): boolean {
  if (!isLeaderPod(snapshot.set, pod)) return false;
  const next = deletionOrHookAction(snapshot, pod, 'condemned');
  return next.type === 'run-hook' && next.call.mark.startsWith(HAND_OVER);
}

/** The hooks that must succeed before the pod is deleted, in order. */
function callsBefore({ set }: Snapshot, pod: Pod, why: Why): HookCall[] {
  const { leave, handOver } = (set.kind === 'OrdinalSet' && set.spec?.hooks) || {};
  const { count, isMember } = desiredOrdinals(set);
  const hasBegun = isLeaving(set, pod);
  // An offline member is still a member (OS-203).
  const isForGood = hasBegun || (why === 'condemned' && !isMember(ordinalOf(pod)));
  // A hand-over needs another member to take over.
  const others = why === 'update' ? count - 1 : count;
  const isHeard = others > 0 && isLeaderPod(set, pod) && isRunningReady(pod);
  const calls: HookCall[] = [];
  // A member that was elected while it was already leaving must hand over too.
  if (handOver && isHeard) {
    calls.push({ hook: handOver, mark: `${HAND_OVER}${set.metadata.generation}` });
  }
  // Require only a running pod, because a leaving member may well become unready.
  if (leave && isForGood && pod.status?.phase === 'Running' && !skipsLeave(set, ordinalOf(pod))) {
    calls.push({ hook: leave, mark: 'leave' });
  }
  return calls;
}

function isDone(
  { nowMs }: Snapshot,
  { metadata }: Pod,
  { mark, expires }: { mark: string; expires: boolean },
): boolean {
  if (metadata.annotations?.[HOOK_DONE] !== mark) return false;
  const doneMs = parseTime(metadata.annotations[HOOK_DONE_AT]);
  if (!expires || doneMs === undefined) return true;
  return nowMs - doneMs < HANDED_OVER_MS && !isFutureTime(doneMs, nowMs);
}

/**
 * Clears the hand-over mark of a pod whose deletion is delayed, because it may be elected again and
 * need another hand-over. `stages` is the rest of the plan.
 */
export function forgetHandOvers({ set, pods }: Snapshot, stages: readonly PlanStage[]): PlanStage {
  const hasHandedOver = (pod: Pod) =>
    pod.metadata.annotations?.[HOOK_DONE]?.startsWith(HAND_OVER) && !isLeaderPod(set, pod);
  const isLeftAlone = (pod: Pod) =>
    !isTerminating(pod) &&
    !stages.some(({ tasks }) => tasks.some(({ ordinal }) => ordinal === ordinalOf(pod)));
  const waiting = set.spec?.hooks?.handOver ? pods.filter(hasHandedOver).filter(isLeftAlone) : [];
  const tasks = waiting.map((pod) => {
    const { [HOOK_DONE]: _, [HOOK_DONE_AT]: __, ...annotations } = pod.metadata.annotations ?? {};
    const plain = { ...pod, metadata: { ...pod.metadata, annotations } };
    const claims = {
      podName: nameOf(pod),
      create: [],
      update: [],
      terminating: [],
      conflicting: [],
    };
    return {
      ordinal: ordinalOf(pod),
      actions: [{ type: 'update-pod' as const, pod: plain, claims }],
    };
  });
  return { step: 'hand-over', order: 'serial', tasks };
}
