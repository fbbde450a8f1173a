// Collects IDs in any order. They are mostly consecutive, so one bit for each is enough.
import type { IdRange } from '../traffic.ts';

const PAGE_BITS = 4096;

export class IdSet {
  readonly #pages = new Map<number, Uint8Array>();

  /** Ignores values that are not valid IDs. */
  add(id: number): void {
    if (!Number.isSafeInteger(id) || id <= 0) return;
    const number = Math.floor(id / PAGE_BITS);
    const bit = id % PAGE_BITS;
    const page = this.#pages.get(number) ?? new Uint8Array(PAGE_BITS / 8);
    this.#pages.set(number, page);
    page[bit >> 3] = (page[bit >> 3] ?? 0) | (1 << (bit & 7));
  }

  ranges(): IdRange[] {
    const ranges: [number, number][] = [];
    for (const [number, page] of [...this.#pages].sort(([left], [right]) => left - right)) {
      for (let bit = 0; bit < PAGE_BITS; bit++) {
        if (((page[bit >> 3] ?? 0) & (1 << (bit & 7))) === 0) continue;
        const id = number * PAGE_BITS + bit;
        const last = ranges.at(-1);
        if (last?.[1] === id - 1) last[1] = id;
        else ranges.push([id, id]);
      }
    }
    return ranges;
  }
}
