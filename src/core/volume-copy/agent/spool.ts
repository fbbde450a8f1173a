// Compact lists that hold one item for each file of a volume. As objects, a million files would
// take gigabytes, so the items are stored as compressed JSON and can only be read in order.
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

const CHUNK_ITEMS = 500;
const FAST = { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } };

export class Spool<T> {
  readonly #chunks: Uint8Array<ArrayBuffer>[] = [];
  readonly #chunkItems: number;
  #open: T[] = [];

  constructor(chunkItems = CHUNK_ITEMS) {
    this.#chunkItems = chunkItems;
  }

  push(item: T): void {
    if (this.#open.push(item) < this.#chunkItems) return;
    this.#chunks.push(new Uint8Array(brotliCompressSync(JSON.stringify(this.#open), FAST)));
    this.#open = [];
  }

  /** Yields the items in order and forgets them. */
  *drain(): Generator<T> {
    for (let chunk = this.#chunks.shift(); chunk; chunk = this.#chunks.shift()) {
      const items = JSON.parse(brotliDecompressSync(chunk).toString()) as T[];
      // Moves the memory into a new ArrayBuffer, which the next minor garbage collection frees. The
      // old buffer would keep it until a full collection.
      structuredClone(chunk.buffer, { transfer: [chunk.buffer] });
      yield* items;
    }
    yield* this.#open.splice(0);
  }
}

export function* inBatches<T>(items: Iterable<T>, size: number): Generator<T[]> {
  let batch: T[] = [];
  for (const item of items) {
    if (batch.push(item) < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** Joins two lists that are sorted by their keys. Items with the same key form a pair. */
export function* joinSorted<A, B>(
  [lefts, rights]: readonly [Iterator<A, void>, Iterator<B, void>],
  keyOf: (item: A | B) => string,
): Generator<[A, B | undefined] | [undefined, B], void> {
  let left = lefts.next();
  let right = rights.next();
  while (!left.done && !right.done) {
    const leftKey = keyOf(left.value);
    const rightKey = keyOf(right.value);
    if (rightKey < leftKey) yield [undefined, right.value];
    else yield [left.value, leftKey === rightKey ? right.value : undefined];
    if (leftKey <= rightKey) left = lefts.next();
    if (rightKey <= leftKey) right = rights.next();
  }
  for (; !left.done; left = lefts.next()) yield [left.value, undefined];
  for (; !right.done; right = rights.next()) yield [undefined, right.value];
}

/** The number of names that are sorted in memory at a time. */
const RUN_NAMES = 20_000;

/** Reads all names before it yields the first, and yields each name once. */
export function sortedNames(
  names: Iterable<string>,
  runNames = RUN_NAMES,
): Generator<string, void> {
  const runs: Generator<string, void>[] = [];
  for (const batch of inBatches(names, runNames)) {
    const sorted = [...new Set(batch)].toSorted();
    // The last run is in memory anyway, and is the only one of most directories.
    const run = new Spool<string>(batch.length < runNames ? Infinity : CHUNK_ITEMS);
    for (const name of sorted) run.push(name);
    runs.push(run.drain());
  }
  while (runs.length > 1) runs.push(merged(runs.shift()!, runs.shift()!));
  return runs[0] ?? new Spool<string>().drain();
}

function* merged(...runs: [Generator<string, void>, Generator<string, void>]) {
  for (const [left, right] of joinSorted(runs, (name) => name)) yield left ?? right;
}
