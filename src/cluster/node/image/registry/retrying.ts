// Patience with registries that fail now and then.
import { backoffMs } from '../../../../core/base/pure/backoff.ts';
import { sleep, type Clock } from '../../../../core/base/clock.ts';
import { RegistryFailure } from './registry-failure.ts';

export interface RetryOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** How often at most. */
  readonly tries: number;
}

const BACKOFF = { initialMs: 500, maxMs: 10_000 };

/** Longer waits are for the caller, who tells the user. */
const WAIT_MS_MAX = 30_000;

/** What `attempt` gives in the end. Tries again after failures that may pass. */
export async function retrying<T>(
  attempt: () => Promise<T>,
  { clock, signal, tries }: RetryOptions,
): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      if (failures + 1 >= tries || !mayPass(error)) throw error;
      await pause(error, { clock, signal, failures });
    }
  }
}

export function mayPass(error: unknown): error is RegistryFailure {
  const waitMs = error instanceof RegistryFailure ? error.retryAfterMs : undefined;
  return waitMs !== undefined && waitMs <= WAIT_MS_MAX;
}

/** Waits as long as the registry asked for, at least as long as is polite. */
export async function pause(
  { retryAfterMs = 0 }: RegistryFailure,
  { clock, signal, failures }: { clock: Clock; signal: AbortSignal; failures: number },
): Promise<void> {
  await sleep(clock, Math.max(retryAfterMs, backoffMs(failures, BACKOFF)), signal);
  signal.throwIfAborted();
}
