// The history of recent events, from which watches are replayed and lists at older revisions are
// built.
import { partitionPoint } from './key-index.ts';
import { RevisionCompactedError, RevisionFutureError, type StoreEvent } from './store.ts';

/**
 * The default for the maximum number of events in the history. A client that reconnects must find
 * its revision in the history, or else list everything again. 10,000 events cover minutes of a busy
 * cluster (hundreds of writes a second).
 */
export const HISTORY_LIMIT_DEFAULT = 10_000;
/**
 * The size limit of the history. It fits 10,000 events with objects of 2 KB, and keeps larger
 * objects from filling memory and disk.
 */
const HISTORY_BYTES_MAX = 48 * 1024 * 1024;

/**
 * The size of an event's new and previous value. A value that two events share is counted for both.
 */
function bytesOf({ entry, previous }: StoreEvent): number {
  return entry.value.length + (previous?.value.length ?? 0);
}

export class History {
  #events: StoreEvent[];
  #compactedRevision: number;
  /**
   * The newest published revision. It equals the revision of the newest event, unless all events
   * have been compacted away.
   */
  #revision: number;
  /**
   * The index of the oldest event in the history. Earlier array items are compacted, and are
   * removed later in bulk.
   */
  #start = 0;
  #bytes: number;

  constructor(state: { events: StoreEvent[]; revision: number; compactedRevision: number }) {
    this.#events = state.events;
    this.#revision = state.revision;
    this.#compactedRevision = state.compactedRevision;
    this.#bytes = state.events.reduce((sum, event) => sum + bytesOf(event), 0);
  }

  get revision(): number {
    return this.#revision;
  }

  get compactedRevision(): number {
    return this.#compactedRevision;
  }

  get size(): number {
    return this.#events.length - this.#start;
  }

  /** Adds events, the oldest first. */
  append(events: readonly StoreEvent[]): void {
    for (const event of events) {
      this.#events.push(event);
      this.#bytes += bytesOf(event);
    }
    this.#revision = events.at(-1)?.entry.revision ?? this.#revision;
  }

  /** The revision up to which events must be dropped to make room for `added`; 0 if none. */
  excess(added: readonly StoreEvent[], limit: number): number {
    let count = this.size + added.length;
    let bytes = added.reduce((sum, event) => sum + bytesOf(event), this.#bytes);
    let newest: StoreEvent | undefined;
    for (let index = 0; count > limit || bytes > HISTORY_BYTES_MAX; index++, count--) {
      newest = this.#events[this.#start + index] ?? added[index - this.size]!;
      bytes -= bytesOf(newest);
    }
    return newest?.entry.revision ?? 0;
  }

  /** The events with a revision greater than `revision` and at most `last`. */
  between(revision: number, last: number): StoreEvent[] {
    return this.#events.slice(this.#indexAfter(revision), this.#indexAfter(last));
  }

  /**
   * Events with a revision greater than `revision`.
   * Throws RevisionCompactedError and RevisionFutureError.
   */
  after(revision: number): StoreEvent[] {
    this.assertCovers(revision);
    return this.#events.slice(this.#indexAfter(revision));
  }

  /** Forgets events up to `revision`. */
  forget(revision: number): void {
    const start = this.#indexAfter(revision);
    for (let index = this.#start; index < start; index++) {
      this.#bytes -= bytesOf(this.#events[index]!);
    }
    this.#start = start;
    this.#compactedRevision = revision;
    // Trimming moves all remaining items, so it waits until an eighth of the array can be dropped.
    if (this.#start * 8 < this.#events.length) return;
    this.#events = this.#events.slice(this.#start);
    this.#start = 0;
  }

  /** Throws RevisionCompactedError or RevisionFutureError unless the history covers `revision`. */
  assertCovers(revision: number): void {
    if (revision < this.#compactedRevision) {
      throw new RevisionCompactedError(revision, this.#compactedRevision);
    }
    if (revision > this.#revision) throw new RevisionFutureError(revision, this.#revision);
  }

  #indexAfter(revision: number): number {
    const index = partitionPoint(this.#events, (event) => event.entry.revision <= revision);
    return Math.max(index, this.#start);
  }
}
