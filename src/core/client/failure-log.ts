// Logs the failed reconciles of a controller.
import { isConflict, StatusError } from '../api/meta/status-error.ts';
import { errorTrace } from '../base/error-trace.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import type { Logger } from '../base/logger.ts';
import { TransientError } from './controller-context.ts';

export interface FailureLog {
  succeeded(key: string): void;
  /** Logs a failure that will be retried. `failures` includes this failure. */
  failed(key: string, error: unknown, failures: number): void;
  gaveUp(key: string, error: unknown): void;
}

/**
 * Logs the stack only once while a key repeats the same error, because retries are frequent. A
 * StatusError or OrdinalError gets a stack only with `tracesAll`.
 */
export function createFailureLog(logger: Logger, tracesAll = false): FailureLog {
  const known = new Map<string, string>();
  const traced = (key: string, error: unknown): { stack?: string } => {
    const isExplained = error instanceof StatusError || error instanceof OrdinalError;
    const message = errorMessage(error);
    if ((isExplained && !tracesAll) || known.get(key) === message) return {};
    known.set(key, message);
    return { stack: errorTrace(error) };
  };
  return {
    succeeded: (key) => void known.delete(key),
    failed(key, error, failures) {
      const fields = { key, error: errorMessage(error), failures };
      // Log conflicts only at debug level. They come from a stale cache, and the next retry
      // normally succeeds.
      if (isConflict(error)) logger.debug('reconcile hit a conflict, retrying', fields);
      else if (error instanceof TransientError)
        logger.debug('reconcile is waiting for a temporary condition, retrying', fields);
      else logger.warn('reconcile failed, retrying', { ...fields, ...traced(key, error) });
    },
    gaveUp(key, error) {
      const fields = { key, error: errorMessage(error), ...traced(key, error) };
      logger.error('reconcile keeps failing, and is not retried until the next change', fields);
      known.delete(key);
    },
  };
}
