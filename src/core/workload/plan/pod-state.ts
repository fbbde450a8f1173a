// The pod state predicates, such as ready and available, that all controller rules use (section 0
// of the rules).
import type { Pod } from '../../api/generated/types.ts';
import { isTerminating } from '../../api/meta/object.ts';
import { isFutureTime, parseTime } from '../../base/pure/time.ts';

/** True if the pod has a phase, which every pod that is read from the API has. */
export function isCreated(pod: Pod): boolean {
  return (pod.status?.phase ?? '') !== '';
}

export function isPending(pod: Pod): boolean {
  return pod.status?.phase === 'Pending';
}

/** True for the phases Failed and Succeeded. A pod in either phase is replaced (SS-306, SS-307). */
export function isTerminal(pod: Pod): boolean {
  return pod.status?.phase === 'Failed' || pod.status?.phase === 'Succeeded';
}

function readyCondition(pod: Pod) {
  const condition = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  return condition?.status === 'True' ? condition : undefined;
}

export function isRunningReady(pod: Pod): boolean {
  return pod.status?.phase === 'Running' && readyCondition(pod) !== undefined;
}

export interface Availability {
  minReadySeconds: number;
  nowMs: number;
}

/** The values that determine whether a pod is available, for callers that cache them. */
export interface Readiness {
  readonly isReady: boolean;
  readonly readySinceMs: number | undefined;
}

/** Ready for minReadySeconds. */
export function isAvailableSince(
  { isReady, readySinceMs }: Readiness,
  { minReadySeconds, nowMs }: Availability,
): boolean {
  if (!isReady || minReadySeconds === 0) return isReady;
  if (readySinceMs === undefined) return false;
  return readySinceMs + minReadySeconds * 1000 <= nowMs || isFutureTime(readySinceMs, nowMs);
}

/** True if the pod has been ready for minReadySeconds, regardless of its phase. */
export function isAvailable(pod: Pod, availability: Availability): boolean {
  return isAvailableSince({ isReady: isReady(pod), readySinceMs: readySinceMs(pod) }, availability);
}

/**
 * Milliseconds until a ready pod counts as available; undefined if it is not ready or is available
 * already.
 */
export function availableInMs(
  pod: Pod,
  { minReadySeconds, nowMs }: Availability,
): number | undefined {
  const sinceMs = parseTime(readyCondition(pod)?.lastTransitionTime);
  if (sinceMs === undefined || minReadySeconds === 0) return undefined;
  if (isFutureTime(sinceMs, nowMs)) return undefined;
  const remainingMs = sinceMs + minReadySeconds * 1000 - nowMs;
  return remainingMs > 0 ? remainingMs : undefined;
}

/** Neither terminal nor terminating, so the pod counts as a replica. */
export function isActive(pod: Pod): boolean {
  return !isTerminal(pod) && !isTerminating(pod);
}

/** Marked for deletion and still running. */
export function isStillTerminating(pod: Pod): boolean {
  return !isTerminal(pod) && isTerminating(pod);
}

/** Since when the pod is ready, in milliseconds; undefined if it is not, or does not say. */
export function readySinceMs(pod: Pod): number | undefined {
  return parseTime(readyCondition(pod)?.lastTransitionTime);
}

/** True if the pod's Ready condition is True, regardless of its phase. */
export function isReady(pod: Pod): boolean {
  return readyCondition(pod) !== undefined;
}
