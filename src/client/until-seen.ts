// Polls the API until it shows something, with a deadline.
import { humanDuration } from '../api/meta/duration.ts';
import { sleep, steadyMs, systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';

const POLLS = { firstMs: 50, growth: 1.2 };
const EAGER_POLLS = { firstMs: 15, growth: 1.05 };
/** A long wait polls less often. */
const POLL_MS_MAX = 1000;

export interface Waiting {
  readonly timeoutMs: number;
  /** The expected state, as a clause: `pod db-0 is running`. */
  readonly what: string;
  /** What is in the way at the moment, if that is known. */
  readonly reason?: () => string | undefined;
  readonly signal?: AbortSignal;
  /** Polls more often, for a wait that is usually short and that a user is watching. */
  readonly isEager?: boolean;
}

/** Returns the first answer that is not undefined. Throws OrdinalError `ORD_TIMEOUT`. */
export async function untilSeen<T>(
  look: () => Promise<T | undefined>,
  { timeoutMs, what, reason, signal, isEager }: Waiting,
): Promise<T> {
  const deadlineMs = steadyMs(systemClock) + timeoutMs;
  const { firstMs, growth } = isEager ? EAGER_POLLS : POLLS;
  for (let pauseMs = firstMs; ; pauseMs = Math.min(pauseMs * growth, POLL_MS_MAX)) {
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
