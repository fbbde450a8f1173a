// Computes which run of a CronJob is due, and when to sync again.
import { cronTimes, type CronTimes } from '../../../../core/api/batch/cron-times.ts';
import type { CronJob } from '../../../../core/api/generated/types.ts';
import { isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';

/** The number of missed runs that triggers a warning. */
const MISSED_MAX = 100;
/** The shortest interval of a schedule. */
const MINUTE_MS = 60_000;
/** A margin that is added to delays, because a timer may fire slightly early. */
const MARGIN_MS = 100;

export interface DueTime {
  /** Undefined: no start is due. */
  readonly dueMs: number | undefined;
  readonly hasMissedMany: boolean;
  /** The time until the next scheduled run, if any. */
  readonly nextInMs: number | undefined;
}

export function dueTime(cronJob: CronJob, nowMs: number): DueTime {
  const { timeZone, startingDeadlineSeconds } = cronJob.spec ?? {};
  const times = cronTimes(cronJob.spec?.schedule ?? '', timeZone);
  const notedMs =
    parseTime(cronJob.status?.lastScheduleTime) ??
    parseTime(cronJob.metadata.creationTimestamp) ??
    nowMs;
  const lastMs = isFutureTime(notedMs, nowMs) ? nowMs - MINUTE_MS : notedMs;
  const deadlineMs = (startingDeadlineSeconds ?? Infinity) * 1000;
  const sinceMs = Math.max(lastMs, nowMs - deadlineMs);
  const { dueMs, missed } = latest(times, sinceMs, nowMs);
  const nextMs = times.next(Math.max(nowMs, lastMs));
  return {
    dueMs,
    hasMissedMany: missed > MISSED_MAX,
    nextInMs: nextMs === undefined ? undefined : nextMs + MARGIN_MS - nowMs,
  };
}

/** The latest due time, and an estimate of the missed starts, which may be too many to count. */
function latest(
  times: CronTimes,
  sinceMs: number,
  nowMs: number,
): { dueMs: number | undefined; missed: number } {
  const firstMs = times.next(sinceMs) ?? Infinity;
  const secondMs = times.next(firstMs) ?? Infinity;
  if (firstMs > nowMs) return { dueMs: undefined, missed: 0 };
  if (secondMs > nowMs) return { dueMs: firstMs, missed: 1 };
  const missed = Math.floor((nowMs - firstMs) / (secondMs - firstMs)) + 1;
  let dueMs = secondMs;
  // The intervals may be irregular, so search further back until a due time is found.
  for (let back = 2; dueMs === secondMs && back < missed; back *= 2) {
    dueMs = lastBefore(times, firstMs + (missed - back) * (secondMs - firstMs), nowMs) ?? dueMs;
  }
  return { dueMs, missed };
}

/** The last due time after `afterMs`, up to `nowMs`. */
function lastBefore(times: CronTimes, afterMs: number, nowMs: number): number | undefined {
  let last: number | undefined;
  for (let ms = times.next(afterMs); ms !== undefined && ms <= nowMs; ms = times.next(ms))
    last = ms;
  return last;
}
