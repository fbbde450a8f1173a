// The errors for a pod that a backup may not stop, and cannot copy while it runs.
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { StopObjection } from '../../../stops/plan/stop-facts.ts';

/** Thrown for a pod that changes its files, and may not stop or could not start again. */
export class CannotRestart extends OrdinalError {
  constructor({ message, remedy }: StopObjection) {
    super('ORD_BACKUP_STOP', `${message}; its volumes cannot be copied while it writes`, {
      action: `${remedy}, or use snapshots`,
    });
  }
}

/** Thrown when a member's volumes cannot be copied, because another member is not ready. */
export class MemberLeftOut extends OrdinalError {
  constructor(message: string) {
    super('ORD_BACKUP_STOP', message, {
      action: 'run `ordinal why` for the unready member, or use snapshots',
    });
  }
}
