// Caches results for a list that is rebuilt at every event, although nearly all of its items and
// their order stay the same. Only changed items are processed again. Items are compared by
// identity, which is cheap even for a thousand.

/** How many consecutive removed items the diff looks past. */
const GAP_MAX = 8;

/**
 * The items that were removed from a list and added to it. An item that moved appears in both
 * `left` and `entered`.
 */
export interface ListChanges<T> {
  readonly left: readonly T[];
  readonly entered: readonly T[];
}

export function changesBetween<T extends object>(
  before: readonly T[],
  now: readonly T[],
): ListChanges<T> {
  const left: T[] = [];
  const entered: T[] = [];
  let place = 0;
  for (let index = 0; index < now.length; index++) {
    const item = now[index] as T;
    if (before[place] === item) {
      place++;
      continue;
    }
    let gap = 1;
    while (gap <= GAP_MAX && before[place + gap] !== item) gap++;
    const isNew = gap > GAP_MAX;
    // A new item was either inserted or has replaced an old one.
    if (isNew) gap = before[place] === now[index + 1] ? 0 : 1;
    left.push(...before.slice(place, place + gap));
    place += isNew ? gap : gap + 1;
    if (isNew) entered.push(item);
  }
  return { left: [...left, ...before.slice(place)], entered };
}

/** The cached value for the latest list of a key. */
interface Note<T, V> {
  readonly key: string;
  readonly items: readonly T[];
  readonly value: V;
}

/** Caches a value for a list, weakly keyed by its items, because the list itself is rebuilt. */
export class ListMemory<T extends object, V> {
  readonly #notes = new WeakMap<T, { latest: Note<T, V> }>();

  /**
   * Returns the cached entry of an earlier list that has the same key and shares items with
   * `items`.
   */
  recall(items: readonly T[], key: string): Note<T, V> | undefined {
    return this.#find(items, key)?.latest;
  }

  /**
   * Caches the value for a list. `entered` has the items that the previous list with this key did
   * not have.
   */
  keep(note: Note<T, V>, entered: readonly T[] = note.items): void {
    const known = this.#find(note.items, note.key);
    if (known) known.latest = note;
    const place = known ?? { latest: note };
    for (const item of known ? entered : note.items) this.#notes.set(item, place);
  }

  #find(items: readonly T[], key: string) {
    // Try the middle first, because lists change mostly at their ends.
    for (const part of [1 / 2, 0, 1 / 4, 3 / 4, 1]) {
      const item = items[Math.floor((items.length - 1) * part)];
      const place = item && this.#notes.get(item);
      if (place?.latest.key === key) return place;
    }
    return undefined;
  }
}
