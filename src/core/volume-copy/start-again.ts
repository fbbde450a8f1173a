// Starts an operation again when an outage has cost it a leased Job or a helper pod, and with them
// its snapshots, its half-filled PVCs or its hold on a stopped member.
import { OrdinalError } from '../base/errors.ts';
import type { Work } from './work.ts';

/** Each attempt may stop members again. */
const ATTEMPTS_MAX = 3;

/** The reason with which the signal of an attempt is aborted. */
export class HelperLost extends OrdinalError {
  /** The signal of the whole operation, for a cleanup that waits. */
  readonly signal: AbortSignal;

  constructor(message: string, signal: AbortSignal) {
    super('ORD_HELPER_POD', message, {
      action: 'run the command again when the cluster is stable',
    });
    this.signal = signal;
  }
}

/** The attempt is interrupted as by Ctrl-C, so it must be one that a user could run again. */
export async function startingAgain<T>(
  work: Work,
  attempt: (work: Work) => Promise<T>,
): Promise<T> {
  for (let count = 1; ; count++) {
    const loss = new AbortController();
    const signal = AbortSignal.any([work.signal, loss.signal]);
    const onHelperLost = (message: string) => loss.abort(new HelperLost(message, work.signal));
    try {
      return await attempt({ ...work, signal, onHelperLost });
    } catch (error) {
      // After a hook has failed, only its author knows whether it may run again.
      const isOfHook = error instanceof OrdinalError && error.code === 'ORD_BACKUP_HOOK';
      if (!loss.signal.aborted || isOfHook) throw error;
      work.signal.throwIfAborted();
      const lost = loss.signal.reason as HelperLost;
      if (count === ATTEMPTS_MAX) throw lost;
      work.warn(`${lost.message}; starting again`);
    }
  }
}
