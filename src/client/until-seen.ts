// Polls the API until it shows something, with a deadline.
import { humanDuration } from '../api/meta/duration.ts';
import { sleep, steadyMs, systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';

const POLL_MS = 50;
/** A long wait polls less often. */
const POLL_MS_MAX = 1000;

export interface Waiting {
  readonly timeoutMs: number;
  /** The expected state, as a clause: `pod db-0 is running`. */
  readonly what: string;
  /** What is in the way at the moment, if that is known. */
  readonly reason?: () => string | undefined;
  readonly signal?: AbortSignal;
}

/** Returns the first answer that is not undefined. Throws OrdinalError `ORD_TIMEOUT`. */
export async function untilSeen<T>(
  look: () => Promise<T | undefined>,
  { timeoutMs, what, reason, signal }: Waiting,
): Promise<T> {
  const deadlineMs = steadyMs(systemClock) + timeoutMs;
  for (let pauseMs = POLL_MS; ; pauseMs = Math.min(pauseMs * 1.2, POLL_MS_MAX)) {
    signal?.throwIfAborted();
    const seen = await look();
    if (seen !== undefined) return seen;
    if (steadyMs(systemClock) > deadlineMs) {
      const cause = reason?.();
      const message = `timed out after ${humanDuration(timeoutMs)} waiting until ${what}`;
      const action = 'see `kubectl get events --sort-by .lastTimestamp`';
      throw new OrdinalError('ORD_TIMEOUT', cause ? `${message}: ${cause}` : message, { action });
    }
    await sleep(systemClock, pauseMs, signal);
  }
}
