// How old a backup may be.

/**
 * The default maximum age: one day, plus two hours in case a daily backup takes longer than the
 * previous one.
 */
export const MAX_AGE_HOURS = 26;

const HOUR_MS = 3_600_000;
export const DEFAULT_MAX_AGE_MS = MAX_AGE_HOURS * HOUR_MS;
/**
 * Caps a schedule's interval, so that a very rare schedule cannot make an old backup count as
 * recent.
 */
const INTERVAL_MS_MAX = 31 * 24 * HOUR_MS;

/** `given` is the user's limit, and `intervalMs` the longest time between two scheduled runs. */
export function permittedAgeMs(intervalMs: number | undefined, given: number | undefined): number {
  if (given !== undefined || intervalMs === undefined) return given ?? DEFAULT_MAX_AGE_MS;
  const interval = Math.min(intervalMs, INTERVAL_MS_MAX);
  return interval + Math.max(2 * HOUR_MS, interval / 12);
}
