// An index of entries: a map for lookups by key, and an array in key order for lists. The array is
// split into chunks, so that an insert moves few items and a list is a few array slices. Entries
// are inserted in order, so the index never needs sorting.

/**
 * The most entries in one chunk, which limits how many an insert has to move. 100,000 keys make a
 * few hundred chunks.
 */
const CHUNK_LENGTH_MAX = 512;

interface Keyed {
  readonly key: string;
}

/** A place between entries: before `chunks[chunk][offset]`. */
interface Position {
  readonly chunk: number;
  readonly offset: number;
}

export interface KeyRangeOptions {
  prefix: string;
  /** Only keys greater than this one. */
  after?: string | undefined;
  limit?: number;
}

export interface KeyRange<Entry> {
  readonly entries: readonly Entry[];
  readonly total: number;
}

/** The most ranges that are cached, and the most entries that a cached range may have. */
const KEPT_RANGES_MAX = 64;
const KEPT_LENGTH_MAX = 64;

export class KeyIndex<Entry extends Keyed> {
  readonly #byKey: Map<string, Entry>;
  /**
   * Caches short ranges by prefix, because every write lists the same few (classes, quotas,
   * webhooks), which are usually empty.
   */
  readonly #kept = new Map<string, KeyRange<Entry>>();
  /** No chunk is empty. */
  readonly #chunks: Entry[][] = [];

  /** `entries` must be ordered by key, each key once. */
  constructor(entries: readonly Entry[] = []) {
    // Half full, so that inserts right after loading do not split every chunk.
    for (let start = 0; start < entries.length; start += CHUNK_LENGTH_MAX / 2) {
      this.#chunks.push(entries.slice(start, start + CHUNK_LENGTH_MAX / 2));
    }
    this.#byKey = new Map(entries.map((entry) => [entry.key, entry]));
  }

  get size(): number {
    return this.#byKey.size;
  }

  get(key: string): Entry | undefined {
    return this.#byKey.get(key);
  }

  /** Adds the entry, or replaces the one with its key. */
  set(entry: Entry): void {
    const { key } = entry;
    this.#forgetRangesOf(key);
    const position = this.#seek((other) => other < key);
    if (this.#byKey.has(key)) this.#chunks[position.chunk]![position.offset] = entry;
    else this.#insert(position, entry);
    this.#byKey.set(key, entry);
  }

  /** Removes the key's entry; false if there is none. */
  delete(key: string): boolean {
    if (!this.#byKey.delete(key)) return false;
    this.#forgetRangesOf(key);
    const { chunk, offset } = this.#seek((other) => other < key);
    const entries = this.#chunks[chunk]!;
    entries.splice(offset, 1);
    if (entries.length === 0) this.#chunks.splice(chunk, 1);
    return true;
  }

  /** The first `limit` entries of the range (all without a limit), and how many it has in total. */
  range({ prefix, after, limit = Infinity }: KeyRangeOptions): KeyRange<Entry> {
    const kept = after === undefined ? this.#shortRange(prefix) : undefined;
    if (!kept) return this.#find({ prefix, after, limit });
    const { entries, total } = kept;
    return limit < total ? { entries: entries.slice(0, limit), total } : kept;
  }

  /** Returns and caches all entries with the prefix; undefined if there are too many to cache. */
  #shortRange(prefix: string): KeyRange<Entry> | undefined {
    const kept = this.#kept.get(prefix);
    if (kept) return kept;
    const found = this.#find({ prefix, limit: KEPT_LENGTH_MAX });
    if (found.total > KEPT_LENGTH_MAX) return undefined;
    if (this.#kept.size === KEPT_RANGES_MAX) this.#kept.clear();
    this.#kept.set(prefix, found);
    return found;
  }

  #forgetRangesOf(key: string): void {
    for (const prefix of this.#kept.keys()) if (key.startsWith(prefix)) this.#kept.delete(prefix);
  }

  #find({ prefix, after, limit = Infinity }: KeyRangeOptions): KeyRange<Entry> {
    const isSkipped = (key: string) => key < prefix || (after !== undefined && key <= after);
    const from = this.#seek(isSkipped);
    const first = this.#chunks[from.chunk]?.[from.offset];
    if (!first?.key.startsWith(prefix)) return { entries: [], total: 0 };
    const to = this.#seek((key) => key.startsWith(prefix) || isSkipped(key));
    return { entries: this.#slice(from, to, limit), total: this.#distance(from, to) };
  }

  *[Symbol.iterator](): Generator<Entry> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  /**
   * Returns the position before the first key for which `isBefore` is false. `isBefore` must be
   * monotonic.
   */
  #seek(isBefore: (key: string) => boolean): Position {
    const chunk = partitionPoint(this.#chunks, (entries) => isBefore(entries.at(-1)!.key));
    const entries = this.#chunks[chunk];
    return { chunk, offset: entries ? partitionPoint(entries, (entry) => isBefore(entry.key)) : 0 };
  }

  #insert({ chunk, offset }: Position, entry: Entry): void {
    // Keys beyond the last one extend the last chunk.
    const last = this.#chunks.length - 1;
    const target = Math.min(chunk, last);
    const entries = this.#chunks[target];
    if (!entries) {
      this.#chunks.push([entry]);
      return;
    }
    if (chunk > last) entries.push(entry);
    else entries.splice(offset, 0, entry);
    if (entries.length <= CHUNK_LENGTH_MAX) return;
    this.#chunks.splice(target + 1, 0, entries.splice(CHUNK_LENGTH_MAX / 2));
  }

  #slice(from: Position, to: Position, limit: number): Entry[] {
    const slices: Entry[][] = [];
    let missing = limit;
    for (let chunk = from.chunk; chunk <= to.chunk && missing > 0; chunk++) {
      const start = chunk === from.chunk ? from.offset : 0;
      const end = chunk === to.chunk ? to.offset : Infinity;
      const slice = this.#chunks[chunk]?.slice(start, Math.min(end, start + missing)) ?? [];
      missing -= slice.length;
      slices.push(slice);
    }
    // concat() is many times faster than flat().
    const [first = [], ...others] = slices;
    return first.concat(...others);
  }

  #distance(from: Position, to: Position): number {
    let entries = to.offset - from.offset;
    for (let chunk = from.chunk; chunk < to.chunk; chunk++) entries += this.#chunks[chunk]!.length;
    return entries;
  }
}

/**
 * Returns the index of the first item for which `isBefore` is false. `isBefore` must be monotonic.
 */
export function partitionPoint<Item>(
  items: readonly Item[],
  isBefore: (item: Item) => boolean,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
