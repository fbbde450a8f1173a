// How old a backup may be.

/** A daily backup may take two hours longer than the one before. */
export const MAX_AGE_HOURS = 26;

const HOUR_MS = 3_600_000;
export const USUAL_AGE_MS = MAX_AGE_HOURS * HOUR_MS;
/** A rarer schedule does not make an older backup recent. */
const INTERVAL_MS_MAX = 31 * 24 * HOUR_MS;

/** `given` is the user's limit, and `intervalMs` the longest time between two scheduled runs. */
export function permittedAgeMs(intervalMs: number | undefined, given: number | undefined): number {
  if (given !== undefined || intervalMs === undefined) return given ?? USUAL_AGE_MS;
  const interval = Math.min(intervalMs, INTERVAL_MS_MAX);
  return interval + Math.max(2 * HOUR_MS, interval / 12);
}
