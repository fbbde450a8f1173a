// Ends a reconciliation early with a reason that belongs in the status.
import type { Waiting } from './update-conditions.ts';

/**
 * Catch it in `reconcile` to report `waiting` in the object's `Ready` condition. Otherwise it
 * becomes a warning event with that reason.
 */
export class BlockedError extends Error {
  readonly waiting: Waiting;

  constructor(waiting: Waiting) {
    super(waiting.message);
    this.waiting = waiting;
  }
}
