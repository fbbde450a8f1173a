// Paginated lists continue at their old revision for five to ten minutes, as upstream's do. Clients
// rely on that, and learn early to handle an expired token (API-315).
import type { Store } from '../../storage/store.ts';
import type { UpkeepTask } from '../upkeep.ts';

const POLL_MS = 300_000;

export interface PageExpiry extends UpkeepTask {
  /** Continue tokens of older revisions have expired. */
  readonly oldestRevision: number;
}

export function expirePages(store: Store): PageExpiry {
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
