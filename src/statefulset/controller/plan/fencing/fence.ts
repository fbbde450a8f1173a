// Fenced members: at any time one pod at most writes for an ordinal (OS-601 … OS-604). Beside its
// containers runs `ordinal guard`: it holds a Lease of the pod's name and ends them when it can't
// renew it. So a pod on a lost node may be replaced when its lease has run out.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, uidOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { addGuard, fencedSecondsOf } from './guard-container.ts';
import { ordinalOf } from '../identity.ts';
import { buildPod } from '../new-pod.ts';
import type { Action, EngineOptions, Plan, Snapshot, Stage } from '../snapshot.ts';

/** Longer than a restart of the server. A lost member is also unavailable for this long. */
const LEASE_SECONDS = 30;

const isFenced = ({ spec }: AnySet) => spec?.fencing !== undefined;

/** Adds the guard sidecar to the pod if the set is fenced. */
export function withGuard({ set, options }: Snapshot, pod: Pod): Pod {
  if (!isFenced(set) || !pod.spec || !options.guard) return pod;
  const seconds = set.spec?.fencing?.leaseDurationSeconds ?? LEASE_SECONDS;
  return { ...pod, spec: addGuard(pod.spec, options.guard, seconds) };
}

/**
 * OS-607: attaches the successor pod, for an admission check, to each update that deletes a healthy
 * member.
 */
export function withSuccessors(snapshot: Snapshot, decided: Plan): Plan {
  const { set, pods, revisions } = snapshot;
  if (!isFenced(set)) return decided;
  const checked = (action: Action): Action => {
    if (action.type !== 'delete-pod' || action.why !== 'update') return action;
    const pod = pods.find((one) => uidOf(one) === action.uid);
    if (!pod || !isRunningReady(pod)) return action;
    const successor = withGuard(snapshot, buildPod(set, ordinalOf(pod), revisions.update));
    return { ...action, successor };
  };
  const stages = decided.stages.map((stage) => ({
    ...stage,
    tasks: stage.tasks.map((task) => ({ ...task, actions: task.actions.map(checked) })),
  }));
  return { ...decided, stages };
}

/** Why the set's fencing is not possible here. Empty if it is possible or not requested. */
export function guardFaults(set: AnySet, { guard }: EngineOptions): string[] {
  if (!isFenced(set) || guard !== undefined) return [];
  return ['spec.fencing: Forbidden: this controller has no guard image (--guard-image)'];
}

/**
 * Adds the removal of pods that are past their grace period, whose kubelet may be unable to confirm
 * their end.
 */
export function releaseOverdue({ set, pods, nowMs }: Snapshot, decided: Plan): Plan {
  if (!isFenced(set)) return decided;
  const stopsItself = (pod: Pod) => fencedSecondsOf(pod) !== undefined;
  const going = pods.filter((pod) => isTerminating(pod) && stopsItself(pod));
  if (going.length === 0) return decided;
  const endMs = (pod: Pod) => parseTime(pod.metadata.deletionTimestamp) ?? Infinity;
  const tasks = going
    .filter((pod) => endMs(pod) <= nowMs)
    .map((pod) => ({
      ordinal: ordinalOf(pod),
      actions: [{ type: 'release-pod' as const, pod, leaseSeconds: fencedSecondsOf(pod)! }],
    }));
  const laterMs = going.map(endMs).filter((ms) => ms > nowMs);
  const dueAtMs = Math.min(decided.dueAtMs ?? Infinity, ...laterMs);
  const stage: Stage = { step: 'overdue', order: 'serial', tasks };
  return {
    ...decided,
    stages: tasks.length > 0 ? [stage, ...decided.stages] : decided.stages,
    ...(dueAtMs === Infinity ? {} : { dueAtMs }),
  };
}
