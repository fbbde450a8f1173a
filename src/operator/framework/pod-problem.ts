// Describes the health of a pod, for the status of its owner. Pure.
import type { Pod } from '../../core/api/generated/types.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { isTerminating } from '../../core/api/meta/object.ts';
import { errorLineIn } from '../../core/workload/plan/log-complaint.ts';
import { isRunningReady } from '../../core/workload/plan/pod-state.ts';

/** A terminating pod does not count as ready. */
export function isPodReady(pod: Pod | undefined): boolean {
  return pod !== undefined && isRunningReady(pod) && !isTerminating(pod);
}

/**
 * Why the pod is unscheduled, cannot start or keeps crashing, as a phrase that follows its name.
 * Otherwise undefined. With `terminationMessagePolicy: FallbackToLogsOnError`, it includes the
 * program's error.
 */
export function podProblem(pod: Pod | undefined): string | undefined {
  if (!pod || isTerminating(pod)) return undefined;
  for (const { state, lastState } of pod.status?.containerStatuses ?? []) {
    const end = state?.terminated ?? (state?.waiting && lastState?.terminated);
    if (end) return `exited with code ${end.exitCode}: ${errorLineIn(end.message) ?? end.reason}`;
    if (state?.waiting?.message) return `can't start: ${state.waiting.message}`;
  }
  const placed = findCondition(pod.status?.conditions, 'PodScheduled');
  return placed?.status === 'False' ? `can't start: ${placed.message}` : undefined;
}
