// Restarts an operation whose leased Job or helper pod was lost during an outage. That loss also
// removes the operation's snapshots and half-filled PVCs, and releases a member that the operation
// kept stopped.
import { OrdinalError } from '../base/errors.ts';
import type { OperationContext } from './operation-context.ts';

/** Each attempt may stop members again. */
const ATTEMPTS_MAX = 3;

/** The reason with which the signal of an attempt is aborted. */
export class HelperLost extends OrdinalError {
  /**
   * The abort signal of the whole operation. A cleanup that has to wait uses it, because the
   * attempt's own signal is already aborted.
   */
  readonly signal: AbortSignal;

  constructor(message: string, signal: AbortSignal) {
    super('ORD_HELPER_POD', message, {
      action: 'run the command again when the cluster is stable',
    });
    this.signal = signal;
  }
}

/**
 * Runs `attempt`, and restarts it if its helper is lost. The attempt is aborted as with Ctrl-C, so
 * it must be safe to run again after an interruption.
 */
export async function retryIfHelperLost<T>(
  work: OperationContext,
  attempt: (work: OperationContext) => Promise<T>,
): Promise<T> {
  for (let count = 1; ; count++) {
    const loss = new AbortController();
    const signal = AbortSignal.any([work.signal, loss.signal]);
    const onHelperLost = (message: string) => loss.abort(new HelperLost(message, work.signal));
    try {
      return await attempt({ ...work, signal, onHelperLost });
    } catch (error) {
      // A failed hook is never retried, because running it twice may be unsafe.
      const isOfHook = error instanceof OrdinalError && error.code === 'ORD_BACKUP_HOOK';
      if (!loss.signal.aborted || isOfHook) throw error;
      work.signal.throwIfAborted();
      const lost = loss.signal.reason as HelperLost;
      if (count === ATTEMPTS_MAX) throw lost;
      work.warn(`${lost.message}; starting again`);
    }
  }
}
