// Describes the health of a pod, for the status of its owner. Pure.
import type { Pod } from '../../core/api/generated/types.ts';
import { findCondition } from '../../core/api/meta/conditions.ts';
import { isTerminating } from '../../core/api/meta/object.ts';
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
    if (end) return `exited with code ${end.exitCode}: ${complaintIn(end.message) ?? end.reason}`;
    if (state?.waiting?.message) return `can't start: ${state.waiting.message}`;
  }
  const placed = findCondition(pod.status?.conditions, 'PodScheduled');
  return placed?.status === 'False' ? `can't start: ${placed.message}` : undefined;
}

/**
 * Matches log lines below the error level. They are skipped, because a program logs such lines
 * while it shuts down, and they may mention an error.
 */
const ROUTINE = /^(TRACE|DEBUG|INFO|WARN)\b|"s":"[DIW]\d?"/;
/** The error text has to fit into a condition and an event. */
const COMPLAINT_LENGTH_MAX = 600;

/** Finds the error in a log. Indented lines are skipped as stack frames. */
function complaintIn(log = ''): string | undefined {
  const lines = log.split('\n').filter((line) => /^\S/.test(line));
  const complaints = lines.filter((line) => /exception|error|invalid|fatal/i.test(line));
  const serious = complaints.filter((line) => !ROUTINE.test(line));
  const cause = serious.findLast((line) => /\w(Exception|Error)\b.*: /.test(line));
  return (cause ?? serious.at(-1) ?? lines.at(-1))?.slice(0, COMPLAINT_LENGTH_MAX);
}
