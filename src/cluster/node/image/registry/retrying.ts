// Retries transient registry failures with back-off.
import { sleep, type Clock } from '../../../../core/base/clock.ts';
import { backoffMs } from '../../../../core/base/pure/backoff.ts';
import { RegistryFailure } from './registry-failure.ts';

export interface RetryOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** The maximum number of attempts. */
  readonly tries: number;
}

const BACKOFF = { initialMs: 500, maxMs: 10_000 };

/**
 * The longest wait before a retry. Longer waits are left to the caller, which reports them to the
 * user.
 */
const WAIT_MS_MAX = 30_000;

/** Returns the result of `attempt`, and retries transient failures. */
export async function withRetries<T>(
  attempt: () => Promise<T>,
  { clock, signal, tries }: RetryOptions,
): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (failures + 1 >= tries || !isTransient(error)) throw error;
      await waitBeforeRetry(error, { clock, signal, failures });
    }
  }
}

export function isTransient(error: unknown): error is RegistryFailure {
  const waitMs = error instanceof RegistryFailure ? error.retryAfterMs : undefined;
  return waitMs !== undefined && waitMs <= WAIT_MS_MAX;
}

/** Waits for Retry-After or the back-off, whichever is longer. */
export async function waitBeforeRetry(
  { retryAfterMs = 0 }: RegistryFailure,
  { clock, signal, failures }: { clock: Clock; signal: AbortSignal; failures: number },
): Promise<void> {
  await sleep(clock, Math.max(retryAfterMs, backoffMs(failures, BACKOFF)), signal);
  signal.throwIfAborted();
}
