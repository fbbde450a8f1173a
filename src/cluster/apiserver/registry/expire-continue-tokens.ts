// Expires continue tokens after five to ten minutes, as upstream does (API-315). Clients rely on
// that period, and testing here shows whether they handle an expired token.
import type { Store } from '../../storage/store.ts';
import type { PeriodicTask } from '../upkeep.ts';

const POLL_MS = 300_000;

export interface ContinueTokenExpiry extends PeriodicTask {
  /** Continue tokens of older revisions have expired. */
  readonly oldestRevision: number;
}

export function expireContinueTokens(store: Store): ContinueTokenExpiry {
  let oldestRevision = 0;
  let lastRevision = 0;
  return {
    name: 'lists in pages that expire',
    everyMs: POLL_MS,
    async run() {
      oldestRevision = lastRevision;
      lastRevision = store.revision;
    },
    get oldestRevision() {
      return oldestRevision;
    },
  };
}
