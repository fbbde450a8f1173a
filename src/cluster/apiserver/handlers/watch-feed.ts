// Feeds events to one watch, as fast as its client reads. If the client falls behind, only its
// position is remembered, so no client costs more memory than another. The missed events are read
// from the store later, and the client gets an error if they have been compacted.
import type { Store, StoreEvent, Watch } from '../../storage/store.ts';
import type { ApiWatchEvent, ApiWatchSink } from '../api-request.ts';
import { withResourceVersion, storedObjectOf } from '../registry/stored-view.ts';
import type { ParsedListSelection } from './selection.ts';

/** How many bytes of objects are sent between checks for backpressure. */
const SLICE_BYTES = 64 * 1024;
/** How many objects are read from the store at a time. */
const PAGE = 100;

export interface FeedOptions {
  readonly store: Store;
  readonly selection: ParsedListSelection;
  readonly sink: Pick<ApiWatchSink, 'events' | 'isFull'>;
  /** Called when the store ends the watch, or with the error if the feed fails. */
  readonly end: (error?: unknown) => void;
}

export class WatchFeed {
  readonly #options: FeedOptions;
  #revision = 0;
  /**
   * Set while existing objects are being sent. `after` is the last key sent, and `last` builds the
   * events that follow the objects.
   */
  #existing: { after: string; readonly last: (revision: number) => ApiWatchEvent[] } | undefined;
  #watch: Watch | undefined;
  #isOver = false;

  constructor(options: FeedOptions) {
    this.#options = options;
  }

  /** The revision up to which all changes have been sent. */
  get revision(): number {
    return this.#revision;
  }

  /** True when everything has been sent. */
  get isCurrent(): boolean {
    return this.#watch !== undefined;
  }

  /** Sends every change after a revision. */
  startAfter(revision: number): void {
    this.#revision = revision;
    this.resume();
  }

  /** Sends all existing objects, then the events from `last`, and then every change. */
  startWithAll(last: (revision: number) => ApiWatchEvent[]): void {
    this.#revision = this.#options.store.revision;
    this.#existing = { after: '', last };
    this.resume();
  }

  /** Resumes after the caller's buffer was full. */
  resume(): void {
    if (this.#isOver || this.#watch) return;
    try {
      if (!this.#tellExisting()) return;
      this.#follow();
    } catch (error) {
      this.#options.end(error);
    }
  }

  stop(): void {
    this.#isOver = true;
    this.#pause();
  }

  #pause(): void {
    this.#watch?.stop();
    this.#watch = undefined;
  }

  get #isFull(): boolean {
    return this.#isOver || this.#options.sink.isFull?.() === true;
  }

  /** Sends the existing objects. Returns false if backpressure interrupted the sending. */
  #tellExisting(): boolean {
    const { store, selection, sink } = this.#options;
    const existing = this.#existing;
    if (!existing) return true;
    const { prefix, all, selects } = selection;
    const limit = sink.isFull ? PAGE : 0;
    while (!this.#isFull) {
      const { after } = existing;
      const from = after === '' ? {} : { after };
      const page = store.list(prefix, { revision: this.#revision, limit, ...from });
      const count = this.#sliceOf(page.entries, (entry) => entry.value);
      const events = page.entries
        .slice(0, count)
        .map((entry): ApiWatchEvent => ({ type: 'ADDED', stored: storedObjectOf(entry) }))
        .filter(({ stored }) => all || selects(stored.object));
      const isLast = page.remaining === 0 && count === page.entries.length;
      if (isLast) {
        this.#existing = undefined;
        events.push(...existing.last(this.#revision));
      } else existing.after = page.entries[count - 1]?.key ?? '';
      if (events.length > 0) sink.events(events);
      if (isLast) return true;
    }
    return false;
  }

  #follow(): void {
    const { store, selection, end } = this.#options;
    let isPaused = false;
    const events = (some: readonly StoreEvent[]) => {
      if (this.#tell(some)) return;
      isPaused = true;
      this.#pause();
    };
    const watch = store.watch(selection.prefix, this.#revision, { events, end });
    // `store.watch` replays missed events before it returns, so the feed may already be paused or
    // ended.
    if (isPaused || this.#isOver) watch.stop();
    else this.#watch = watch;
  }

  /** Sends the events to the client. Returns false on backpressure. */
  #tell(events: readonly StoreEvent[]): boolean {
    const { store, selection, sink } = this.#options;
    for (let start = 0; start < events.length;) {
      const rest = start === 0 ? events : events.slice(start);
      const count = this.#sliceOf(rest, ({ entry }) => entry.value);
      const told = apiEvents(count === rest.length ? rest : rest.slice(0, count), selection);
      start += count;
      this.#revision = start < events.length ? events[start - 1]!.entry.revision : store.revision;
      if (told.length > 0) sink.events(told);
      if (this.#isFull) return false;
    }
    return true;
  }

  /** The size of the next batch, at least one item. A sink without backpressure gets all. */
  #sliceOf<T>(items: readonly T[], valueOf: (item: T) => Buffer): number {
    if (!this.#options.sink.isFull) return items.length;
    let bytes = 0;
    const last = items.findIndex((item) => (bytes += valueOf(item).length) >= SLICE_BYTES);
    return last < 0 ? items.length : last + 1;
  }
}

function apiEvents(events: readonly StoreEvent[], selection: ParsedListSelection): ApiWatchEvent[] {
  const result: ApiWatchEvent[] = [];
  for (const event of events) {
    const dressed = apiEvent(event, selection);
    if (dressed) result.push(dressed);
  }
  return result;
}

/** API-506, API-507: converts a store event for this watcher; undefined if it is not selected. */
function apiEvent(
  event: StoreEvent,
  { all, selects }: ParsedListSelection,
): ApiWatchEvent | undefined {
  const { entry, previous } = event;
  const stored = storedObjectOf(entry);
  const before = previous !== undefined && (all || selects(storedObjectOf(previous).object));
  const after = event.type === 'put' && (all || selects(stored.object));
  if (after) return { type: before ? 'MODIFIED' : 'ADDED', stored };
  if (!before) return undefined;
  if (event.type === 'delete') return { type: 'DELETED', stored };
  // The object no longer matches: send its previous state with the new revision.
  return {
    type: 'DELETED',
    stored: withResourceVersion(storedObjectOf(previous).object, entry.revision),
  };
}
