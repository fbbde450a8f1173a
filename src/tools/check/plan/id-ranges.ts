// Sets of IDs as sorted ranges that do not overlap.
import type { IdRange } from './traffic.ts';

export type Ids = readonly IdRange[];

export function unionOf(ranges: Ids): IdRange[] {
  const merged: [number, number][] = [];
  for (const [first, last] of ranges.toSorted(([left], [right]) => left - right)) {
    const previous = merged.at(-1);
    if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else merged.push([first, last]);
  }
  return merged;
}

export function subtractIds(ids: Ids, removed: Ids): IdRange[] {
  const rest: IdRange[] = [];
  for (const [first, last] of ids) {
    let next = first;
    for (let at = firstReaching(removed, first); at < removed.length; at++) {
      const [from = 0, to = 0] = removed[at] ?? [];
      if (from > last) break;
      if (from > next) rest.push([next, from - 1]);
      next = to + 1;
    }
    if (next <= last) rest.push([next, last]);
  }
  return rest;
}

/** The index of the first range that ends at `id` or later. */
function firstReaching(ids: Ids, id: number): number {
  let low = 0;
  let high = ids.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ids[middle]?.[1] ?? 0) < id) low = middle + 1;
    else high = middle;
  }
  return low;
}

export const intersectIds = (left: Ids, right: Ids): IdRange[] =>
  subtractIds(left, subtractIds(left, right));

export const countOf = (ids: Ids): number =>
  ids.reduce((sum, [first, last]) => sum + last - first + 1, 0);

const RANGES_SHOWN = 8;

/** `1000001-1000004, 2000007`. */
export function rangesText(ids: Ids): string {
  const shown = ids
    .slice(0, RANGES_SHOWN)
    .map(([from, to]) => (from === to ? from : `${from}-${to}`));
  return `${shown.join(', ')}${ids.length > shown.length ? ', …' : ''}`;
}
