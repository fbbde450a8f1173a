// How a pod is, for the status of whatever it belongs to. Pure.
import type { Pod } from '../../core/api/generated/types.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { isRunningReady, isTerminating } from '../../core/workload/plan/pod-state.ts';

/** One that is being deleted is not. */
export function isPodReady(pod: Pod | undefined): boolean {
  return pod !== undefined && isRunningReady(pod) && !isTerminating(pod);
}

/**
 * Why it has no node, can't start or ends again and again, in words to follow its name; undefined
 * if nothing of that is so. With `terminationMessagePolicy: FallbackToLogsOnError` it has the
 * program's complaint.
 */
export function podProblem(pod: Pod | undefined): string | undefined {
  if (!pod || isTerminating(pod)) return undefined;
  for (const { state, lastState } of pod.status?.containerStatuses ?? []) {
    const end = state?.terminated ?? (state?.waiting && lastState?.terminated);
    if (end) return `exited with code ${end.exitCode}: ${complaintIn(end.message) ?? end.reason}`;
    if (state?.waiting?.message) return `can't start: ${state.waiting.message}`;
  }
  const placed = findCondition(pod.status?.conditions, 'PodScheduled');
  return placed?.status === 'False' ? `can't start: ${placed.message}` : undefined;
}

/** Lines that are indented are those of a stack. */
function complaintIn(log = ''): string | undefined {
  const lines = log.split('\n').filter((line) => /^\S/.test(line));
  return lines.findLast((line) => /exception|error|invalid|fatal/i.test(line)) ?? lines.at(-1);
}
