// The interface of storage engines, which persist commit groups. An engine keeps one opaque record
// for each write, ordered by revision. The newest record of a key is the key's state, or a
// tombstone if the key was deleted, and older records are history. revisioned-store.ts has the
// logic that all engines share.
import type { StoredEntry } from './store.ts';

/** One write as it is kept. */
export interface StoreRecord {
  readonly type: 'put' | 'delete';
  readonly entry: StoredEntry;
}

export interface StoreHead {
  /** Newest revision. */
  readonly revision: number;
  readonly compactedRevision: number;
  /** Number of records kept, so that a missing one is noticed. */
  readonly recordCount: number;
}

export const EMPTY_HEAD: StoreHead = { revision: 0, compactedRevision: 0, recordCount: 0 };

/** A change that must be made whole or not at all. */
export interface CommitGroup {
  readonly before: StoreHead;
  readonly after: StoreHead;
  /** New records, ascending revisions. */
  readonly appended: readonly StoreRecord[];
  /**
   * The revisions of the records that are no longer needed, which may include records in
   * `appended`.
   */
  readonly forgotten: readonly number[];
}

export interface StoreContents {
  readonly head: StoreHead;
  /** Ascending revisions. */
  readonly records: readonly StoreRecord[];
}

export interface StoreEngine {
  /** True while the disk is full, so that no history should be stored. */
  readonly isShort: boolean;
  /** The size limit of a commit group with more than one record. If absent, there is no limit. */
  readonly groupBytesMax?: number;
  /** Opens, and reads everything. Throws as `Store.start()` does, leaving nothing open. */
  open(): Promise<StoreContents>;
  /**
   * Resolves when the group is durable; rejects when nothing of it is kept. Called one at a time.
   * An engine that has rejected must be ready for the next group.
   */
  commit(group: CommitGroup): Promise<void>;
  /** Rereads the stored contents. Returns undefined if the engine keeps everything in memory. */
  read(): StoreContents | undefined;
  close(): Promise<void>;
}
