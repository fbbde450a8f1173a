// Failed pods are replaced after 10 s, 20 s, 40 s …, to avoid a hot loop. Pods that a node shutdown
// terminated are replaced immediately.
import { isTerminatedByNodeShutdown } from '../../../../core/api/core/node/node-shutdown.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { backoffMs } from '../../../../core/base/pure/backoff.ts';
import { isFutureTime } from '../../../../core/base/pure/time.ts';
import { earlierFailures, endedMs } from './job-pod.ts';

const BACKOFF = { initialMs: 10_000, maxMs: 600_000 };

/** Failures since the last success. */
export interface ConsecutiveFailures {
  readonly count: number;
  readonly lastMs: number;
}

export const NO_FAILURES: ConsecutiveFailures = { count: 0, lastMs: 0 };

/** Updates the failure record with newly finished pods. */
export function addFinishedPods(
  before: ConsecutiveFailures,
  { succeeded, failed }: { succeeded: readonly Pod[]; failed: readonly Pod[] },
): ConsecutiveFailures {
  const lastSuccessMs = Math.max(-Infinity, ...succeeded.map(endedMs));
  const own = failed.filter((pod) => !isTerminatedByNodeShutdown(pod));
  const later = own.map(endedMs).filter((ms) => ms > lastSuccessMs);
  const known = succeeded.length > 0 ? NO_FAILURES : before;
  if (later.length === 0) return known;
  return { count: known.count + later.length, lastMs: Math.max(...later) };
}

/** Milliseconds until the next pod may start; 0: now. */
export function remainingBackoffMs({ count, lastMs }: ConsecutiveFailures, nowMs: number): number {
  if (count === 0 || isFutureTime(lastMs, nowMs)) return 0;
  return Math.max(lastMs + backoffMs(count - 1, BACKOFF) - nowMs, 0);
}

/** The remaining back-off of one index, from its last failed pod. */
export function remainingIndexBackoffMs(pod: Pod | undefined, nowMs: number): number {
  if (!pod || isTerminatedByNodeShutdown(pod)) return 0;
  const { counted, ignored } = earlierFailures(pod);
  return remainingBackoffMs({ count: counted + ignored + 1, lastMs: endedMs(pod) }, nowMs);
}
