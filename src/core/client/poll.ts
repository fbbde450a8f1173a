// Polls the API until it shows something, with a deadline.
import { humanDuration } from '../api/meta/duration.ts';
import { sleep, monotonicMs, systemClock, type Clock, keepAlive } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import { quotedCommand } from '../base/pure/command.ts';

const POLLS = { firstMs: 50, growth: 1.2 };
const EAGER_POLLS = { firstMs: 15, growth: 1.05 };
/** The longest interval between polls. The interval grows during a long wait. */
const POLL_MS_MAX = 1000;
/**
 * A poll that takes longer than this is assumed to have waited for the API server. The deadline is
 * extended by the duration of the first such poll.
 */
const STALLED_MS = 30_000;

export interface PollOptions {
  readonly timeoutMs: number;
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
  /** Polls more often, for a wait that is usually short and that a user is watching. */
  readonly isEager?: boolean;
  /** Polls at this fixed interval instead. */
  readonly intervalMs?: number;
}

export interface WaitOptions extends PollOptions {
  /** The expected state, as a clause: `pod db-0 is running`. */
  readonly what: string;
  /** Returns the current reason for the wait, if known. */
  readonly reason?: () => string | undefined;
}

/** Returns the first answer that is not undefined. Throws OrdinalError `ORD_TIMEOUT`. */
export async function pollUntilDefined<T>(
  look: () => Promise<T | undefined>,
  waiting: WaitOptions,
): Promise<T> {
  const { last } = await poll(look, (seen) => seen !== undefined, waiting);
  if (last !== undefined) return last;
  const cause = waiting.reason?.();
  const message = `timed out after ${humanDuration(waiting.timeoutMs)} waiting until ${waiting.what}`;
  const action = `see ${quotedCommand('kubectl', 'get', 'events', '--sort-by', '.lastTimestamp')}`;
  throw new OrdinalError('ORD_TIMEOUT', cause ? `${message}: ${cause}` : message, { action });
}

/**
 * Returns the last answer even after the deadline, for callers that report a timeout themselves.
 */
export async function poll<T>(
  look: () => Promise<T>,
  isDone: (seen: T) => boolean,
  { timeoutMs, clock = systemClock, signal, isEager, intervalMs }: PollOptions,
): Promise<{ readonly last: T; readonly timedOut: boolean }> {
  const deadlineMs = monotonicMs(clock) + timeoutMs;
  let stalledMs = 0;
  const { firstMs, growth } = isEager ? EAGER_POLLS : POLLS;
  for (let pauseMs = firstMs; ; pauseMs = Math.min(pauseMs * growth, POLL_MS_MAX)) {
    signal?.throwIfAborted();
    const startMs = monotonicMs(clock);
    const last = await look();
    if (isDone(last)) return { last, timedOut: false };
    const lookMs = monotonicMs(clock) - startMs;
    if (lookMs > STALLED_MS) stalledMs ||= lookMs;
    if (monotonicMs(clock) > deadlineMs + stalledMs) return { last, timedOut: true };
    await keepAlive(clock, sleep(clock, intervalMs ?? pauseMs, signal));
  }
}
