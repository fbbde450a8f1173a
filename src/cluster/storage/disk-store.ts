// The durable store: a directory with a log. See revisioned-store.ts for what a store does,
// log-engine.ts for how it is kept.
import type { Logger } from '../../core/base/logger.ts';
import type { ProcessIdentities } from './directory-lock.ts';
import { createLogEngine } from './log-engine.ts';
import { RevisionedStore } from './revisioned-store.ts';
import type { Store } from './store.ts';

export interface DiskStoreOptions {
  /** Made if it does not exist. One process at a time can use it. */
  directory: string;
  /** The maximum number of events in the history. Default: 10,000. */
  historyLimit?: number;
  /** Size of the files in bytes; default: SEGMENT_BYTES. */
  segmentBytes?: number;
  logger?: Logger;
  /** Called before every write. It can throw to refuse the write. */
  beforeWrite?: () => void;
  /** True if the previous owner may still be alive, and could resume in the middle of a write. */
  isTakenOver?: boolean;
  /** Identifies the processes that lock the directory. Default: through /proc. */
  identities?: ProcessIdentities | undefined;
}

/** A store whose acknowledged writes survive the end of the process and of the machine. */
export function createDiskStore(options: DiskStoreOptions): Store {
  return new RevisionedStore({ ...options, engine: createLogEngine(options) });
}
