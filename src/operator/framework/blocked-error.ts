// Ends a reconciliation early with a reason that belongs in the status.
import type { Waiting } from './update-conditions.ts';

/**
 * When `reconcile` throws this error, the operator catches it and reports `waiting` in the object's
 * `Ready` condition.
 */
export class BlockedError extends Error {
  readonly waiting: Waiting;

  constructor(waiting: Waiting) {
    super(waiting.message);
    this.waiting = waiting;
  }
}
