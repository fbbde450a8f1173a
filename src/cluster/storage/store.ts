// The interface of the storage module: a revisioned map of keys to bytes. It knows keys, bytes and
// revisions, and nothing of kinds. Engines: disk-store.ts and memory-store.ts; both pass
// testing/store-conformance.ts.
import type { Runnable } from '../../core/base/runnable.ts';

/** One key's published state. Immutable: a change makes a new entry. */
export interface StoredEntry {
  readonly key: string;
  readonly value: Buffer;
  /** Revision of the write that made this value. */
  readonly revision: number;
  /** Revision of the write that made the key. */
  readonly createRevision: number;
}

export interface StoreEvent {
  readonly type: 'put' | 'delete';
  /**
   * The new entry. For a delete this is the tombstone, with the value that was passed to `delete()`
   * and the revision of the deletion.
   */
  readonly entry: StoredEntry;
  /** The state before, absent for a key that is new. */
  readonly previous: StoredEntry | undefined;
}

/**
 * Makes the bytes to store, given the revision that the write gets (so that objects can carry their
 * own version). The bytes belong to the store afterwards: they must not be changed. If it throws,
 * the write is not made and rejects with that error.
 */
export type ValueEncoder = (revision: number) => Buffer;

export interface WriteCondition {
  /**
   * Revision that the key's newest state (pending writes included) must have; 0: the key must not
   * exist. Absent: no condition.
   */
  ifRevision?: number;
}

export interface ListOptions {
  /**
   * State as of this revision; absent: the newest published one.
   * Throws RevisionCompactedError / RevisionFutureError.
   */
  revision?: number;
  /** Only keys greater than this one. */
  after?: string;
  /** Largest number of entries; absent or 0: all of them. */
  limit?: number;
}

export interface ListResult {
  entries: readonly StoredEntry[];
  /** The revision that the list shows. */
  revision: number;
  /** Entries beyond `limit`. */
  remaining: number;
}

export interface WatchSink {
  /**
   * Called synchronously once per commit group, with the events in revision order and without gaps
   * or duplicates. If the sink throws, the error is logged and the watch ends. The array is shared,
   * so do not modify it.
   */
  events(events: readonly StoreEvent[]): void;
  /** Called once if the store stops or the watch can't continue; not after `Watch.stop()`. */
  end(error?: Error): void;
}

export interface Watch {
  stop(): void;
}

/**
 * A revisioned object store. Reads are synchronous and see only durable (published) states.
 * Keys are 1 to 1024 bytes of well-formed UTF-8; others are refused with `ORD_STORE_KEY`.
 * `start()` may throw OrdinalErrors: `ORD_STORE_LOCKED`, `ORD_STORE_FORMAT`, `ORD_STORE_CORRUPT`,
 * `ORD_STORE_OPEN`. Writes and watches outside of start and stop: `ORD_STORE_STOPPED`.
 */
export interface Store extends Runnable {
  /**
   * Newest published revision; 0 for an empty store.
   * One counter for all keys, growing by at least 1 a write.
   */
  readonly revision: number;
  /** Oldest revision that can still be listed and watched from. */
  readonly compactedRevision: number;

  get(key: string): StoredEntry | undefined;
  /**
   * Returns the newest state of a key, including writes that are not durable yet. Conditional
   * writes compare against this state.
   */
  getLatest(key: string): StoredEntry | undefined;
  /**
   * Resolves when all pending writes to a key are durable or have failed. A caller must wait for
   * this before it reports the key's newest state, because a crash could undo a pending write.
   */
  settled(key: string): Promise<void>;
  /** Entries whose key starts with `prefix`, ordered by key (UTF-16 code units). */
  list(prefix: string, options?: ListOptions): ListResult;
  /** Number of published keys under `prefix`. */
  count(prefix: string): number;

  /**
   * Writes a key, and resolves with the new entry once it is durable and published. The condition
   * is checked and `encode` is called before this function returns. Rejects with
   * RevisionMismatchError, or with StoreWriteError if the disk refused the write. In that case
   * nothing was written, including any later writes that were pending at that moment.
   */
  put(key: string, encode: ValueEncoder, condition?: WriteCondition): Promise<StoredEntry>;
  /**
   * Deletes a key, and resolves with its tombstone. `encode` builds the tombstone's value, which
   * watchers receive. Rejects as `put` does, and with KeyNotFoundError if the key does not exist,
   * whatever the condition.
   */
  delete(key: string, encode: ValueEncoder, condition?: WriteCondition): Promise<StoredEntry>;

  /**
   * Events of keys under `prefix` with a revision greater than `afterRevision`.
   * Events of the history are delivered before this function returns, in one group.
   * Throws RevisionCompactedError when `afterRevision` < compactedRevision, RevisionFutureError
   * when it is greater than `revision`.
   */
  watch(prefix: string, afterRevision: number, sink: WatchSink): Watch;

  /**
   * Discards the history up to `revision`, and does nothing if it is already compacted that far.
   * Rejects with RevisionFutureError or StoreWriteError.
   */
  compact(revision: number): Promise<void>;
  /** Verifies all invariants of memory and disk; StoreCorruptError names the first violation. */
  check(): void;
}

export class RevisionMismatchError extends Error {
  override name = 'RevisionMismatchError';
  /** The key's newest state, undefined when it does not exist. */
  readonly latest: StoredEntry | undefined;
  constructor(key: string, latest: StoredEntry | undefined) {
    super(`revision of ${key} is ${latest?.revision ?? 0}`);
    this.latest = latest;
  }
}

export class KeyNotFoundError extends Error {
  override name = 'KeyNotFoundError';
}

export class RevisionCompactedError extends Error {
  override name = 'RevisionCompactedError';
  readonly compactedRevision: number;
  constructor(revision: number, compactedRevision: number) {
    super(`revision ${revision} is older than the history, which starts at ${compactedRevision}`);
    this.compactedRevision = compactedRevision;
  }
}

export class RevisionFutureError extends Error {
  override name = 'RevisionFutureError';
  readonly currentRevision: number;
  constructor(revision: number, currentRevision: number) {
    super(`revision ${revision} is newer than the store, which is at ${currentRevision}`);
    this.currentRevision = currentRevision;
  }
}
