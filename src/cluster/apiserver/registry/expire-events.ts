// Deletes events an hour after their last change, as upstream, and caps their number. They would
// otherwise fill memory and disk.
import { events } from '../../../core/api/resources.ts';
import type { Clock } from '../../../core/base/clock.ts';
import type { Store, StoredEntry } from '../../storage/store.ts';
import type { PeriodicTask } from '../upkeep.ts';
import { collectionPrefix } from './object-keys.ts';
import { encodeObject, dropDecodedObject, storedObjectOf } from './stored-view.ts';

const EVENT_LIFE_MS = 60 * 60 * 1000;
/** The most events that are kept. A busy cluster can produce ten times as many in an hour. */
const EVENTS_MAX = 10_000;
const POLL_MS = 60_000;
/** The batch size of deletions, between which other writes can run. */
const CHUNK = 250;

interface Mark {
  readonly revision: number;
  readonly timeMs: number;
}

/**
 * Creates the periodic task that deletes expired events. After a server restart, the hour starts
 * again for every event.
 */
export function expireEvents({ store, clock }: { store: Store; clock: Clock }): PeriodicTask {
  // Maps revisions to times, so that an event's age follows from its revision.
  const marks: Mark[] = [];
  return {
    name: 'events that expire',
    everyMs: POLL_MS,
    async run() {
      const nowMs = clock.now();
      marks.push({ revision: store.revision, timeMs: nowMs });
      let expired = 0;
      while (marks[0] && marks[0].timeMs <= nowMs - EVENT_LIFE_MS) {
        expired = marks.shift()?.revision ?? 0;
      }
      const { entries } = store.list(collectionPrefix(events, ''));
      await removeAll(store, outdated(entries, expired));
    },
  };
}

/**
 * The events to delete: those last changed at or before the revision `expired`, and the oldest ones
 * beyond `EVENTS_MAX`.
 */
function outdated(entries: readonly StoredEntry[], expired: number): readonly StoredEntry[] {
  const old = entries.filter(({ revision }) => revision <= expired);
  const excess = entries.length - EVENTS_MAX;
  if (old.length >= excess) return old;
  return entries.toSorted((a, b) => a.revision - b.revision).slice(0, excess);
}

async function removeAll(store: Store, entries: readonly StoredEntry[]): Promise<void> {
  for (let start = 0; start < entries.length; start += CHUNK) {
    const some = entries.slice(start, start + CHUNK);
    // Ignore the failures for events that were changed or deleted meanwhile.
    await Promise.allSettled(some.map((entry) => remove(store, entry)));
  }
}

async function remove(store: Store, entry: StoredEntry): Promise<void> {
  const { object } = storedObjectOf(entry);
  const encode = (revision: number) => encodeObject(object, revision);
  dropDecodedObject(await store.delete(entry.key, encode, { ifRevision: entry.revision }));
  dropDecodedObject(entry);
}
