// Rebuilds entries and events from records and checks their invariants. Used at startup and by
// check().
import type { StoreContents, StoreHead, StoreRecord } from './store-engine.ts';
import { StoreCorruptError } from './store-errors.ts';
import type { StoredEntry, StoreEvent } from './store.ts';

export interface ReplayedState {
  /** Ordered by key. */
  entries: StoredEntry[];
  /** The history window, ascending revisions. */
  events: StoreEvent[];
}

/**
 * Rebuilds the state. Throws StoreCorruptError if no valid sequence of writes could have produced
 * the records.
 */
export function replay({ head, records }: StoreContents): ReplayedState {
  checkHead(head, records);
  const live = new Map<string, StoredEntry>();
  const events: StoreEvent[] = [];
  let lastRevision = 0;
  for (const { type, entry } of records) {
    const event: StoreEvent = { type, entry, previous: live.get(entry.key) };
    const isHistory = entry.revision > head.compactedRevision;
    const violation = isHistory ? eventViolation(event) : baseViolation(event);
    if (violation || entry.revision <= lastRevision) {
      throw new StoreCorruptError(
        `revision ${entry.revision}: ${violation ?? 'it is out of order'}`,
      );
    }
    lastRevision = entry.revision;
    if (isHistory) events.push(event);
    if (type === 'put') live.set(entry.key, entry);
    else live.delete(entry.key);
  }
  return { entries: [...live.values()].sort(byKey), events };
}

/**
 * Returns the records that the store must keep: one for each live entry, one for each event in the
 * history, and one for each entry that such an event replaced.
 */
export function neededRecords(
  entries: Iterable<StoredEntry>,
  events: readonly StoreEvent[],
): StoreRecord[] {
  const byRevision = new Map<number, StoreRecord>();
  for (const entry of entries) byRevision.set(entry.revision, { type: 'put', entry });
  for (const { type, entry, previous } of events) {
    byRevision.set(entry.revision, { type, entry });
    if (previous) byRevision.set(previous.revision, { type: 'put', entry: previous });
  }
  return [...byRevision.values()].sort((a, b) => a.entry.revision - b.entry.revision);
}

/**
 * The revisions of the records that become obsolete when `events`, the oldest events of the
 * history, are dropped.
 */
export function obsoleteRevisions(events: readonly StoreEvent[]): number[] {
  return events.flatMap(({ type, entry, previous }) => [
    ...(previous ? [previous.revision] : []),
    ...(type === 'delete' ? [entry.revision] : []),
  ]);
}

function checkHead(head: StoreHead, records: readonly StoreRecord[]): void {
  const newest = records.at(-1)?.entry.revision ?? 0;
  if (head.compactedRevision > head.revision || newest > head.revision) {
    throw new StoreCorruptError(
      `it has records that are newer than its latest revision, ${head.revision}`,
    );
  }
  if (records.length !== head.recordCount) {
    throw new StoreCorruptError(
      `it has ${records.length} records, but should have ${head.recordCount}`,
    );
  }
}

/** What is wrong with an event of the history, if anything. */
function eventViolation({ type, entry, previous }: StoreEvent): string | undefined {
  if (type === 'delete' && !previous) return `it deletes ${entry.key}, which does not exist`;
  const createRevision = previous?.createRevision ?? entry.revision;
  if (entry.createRevision === createRevision) return undefined;
  return `it gives ${entry.key} the creation revision ${entry.createRevision} instead of ${createRevision}`;
}

/** What is wrong with a record older than the history, if anything. */
function baseViolation({ type, entry, previous }: StoreEvent): string | undefined {
  return type === 'put' && !previous
    ? undefined
    : `it holds history of ${entry.key} that should have been compacted`;
}

function byKey(a: StoredEntry, b: StoredEntry): number {
  return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
}
