// How long another server may take to answer.
import type { Clock } from '../../../core/base/clock.ts';

export interface Deadline {
  readonly clock: Clock;
  readonly limitMs: number;
  /** Aborted when the caller stops waiting. */
  readonly signal?: AbortSignal;
}

/**
 * Runs `work` with a signal that aborts after `limitMs` or when `signal` does. Throws the error of
 * `work`, or Go's deadline message on a timeout.
 */
export async function withDeadline<T>(
  { clock, limitMs, signal }: Deadline,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stopping = new AbortController();
  let isOver = false;
  const timer = clock.schedule(limitMs, () => {
    isOver = true;
    stopping.abort();
  });
  // Avoid AbortSignal.any, which retains its listeners until the signal aborts, and usually it
  // never does.
  const leave = () => stopping.abort(signal?.reason);
  signal?.addEventListener('abort', leave, { once: true });
  if (signal?.aborted === true) leave();
  try {
    return await work(stopping.signal);
  } catch (error) {
    throw isOver ? new Error('context deadline exceeded', { cause: error }) : error;
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', leave);
  }
}
