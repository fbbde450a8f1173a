// Abortable promises that leave no listeners on long-lived signals.
import type { Clock } from '../base/clock.ts';

/**
 * Resolves when the signal is aborted. Use it only for a signal that will be aborted eventually,
 * because its listener stays until then.
 */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Settles as `promise`, or rejects with the signal's reason, whichever comes first. */
export async function unlessAborted<T>(
  promise: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  if (signal === undefined) return promise;
  let onAbort = () => {};
  const interrupted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason as Error);
  });
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([promise, interrupted]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

interface Deadline {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export class DeadlineError extends Error {}

/** Throws a DeadlineError when the time is up, even if `work` ignores its signal. */
export async function withinDeadline<T>(
  { clock, timeoutMs, signal }: Deadline,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const own = new AbortController();
  const stop = () => own.abort(signal.reason);
  const timer = clock.schedule(timeoutMs, () =>
    own.abort(new DeadlineError(`no answer within ${timeoutMs / 1000}s`)),
  );
  signal.addEventListener('abort', stop, { once: true });
  try {
    return await unlessAborted(work(own.signal), own.signal);
  } finally {
    timer.cancel();
    signal.removeEventListener('abort', stop);
  }
}
