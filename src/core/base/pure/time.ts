// Formats API timestamps. Pure: the caller gets the time from a Clock.

let lastSecond = NaN;
let lastText = '';

/** RFC 3339 in UTC and whole seconds, the form of `metav1.Time` (API-402). */
export function formatTime(ms: number): string {
  const second = Math.floor(ms / 1000);
  // A busy server formats the same second thousands of times.
  if (second !== lastSecond) {
    lastText = `${new Date(ms).toISOString().slice(0, 19)}Z`;
    lastSecond = second;
  }
  return lastText;
}

/** RFC 3339 with six fraction digits, the form of `metav1.MicroTime` (API-402). */
export function formatMicroTime(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 23)}000Z`;
}

/** Milliseconds since the epoch, or undefined for an absent or unreadable time. */
export function parseTime(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = Date.parse(text);
  return Number.isNaN(ms) ? undefined : ms;
}

/** The tolerated clock skew between machines. */
const AHEAD_MS_MAX = 60_000;

/**
 * True for a time in the future, which was recorded before the clock was set back. Callers should
 * not wait for it.
 */
export function isFutureTime(ms: number, nowMs: number): boolean {
  return ms > nowMs + AHEAD_MS_MAX;
}
