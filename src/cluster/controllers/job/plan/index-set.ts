// Sets of completion indexes, stored as ordered intervals because a Job may have a million indexes.

/**
 * A set of completion indexes, as intervals with a first and a last index. The intervals neither
 * touch nor overlap.
 */
export type IndexSet = readonly (readonly [first: number, last: number])[];

/**
 * Parses a list such as `1,3-5,7`. Invalid entries and indexes beyond `completions` are dropped.
 */
export function parseIndexSet(text: string | undefined, completions: number): IndexSet {
  const intervals = (text ?? '').split(',').flatMap((part) => {
    const [first = NaN, last = first] = part.split('-').map((limit) => parseInt(limit, 10));
    const isWithin = first < completions && !Number.isNaN(last);
    return isWithin ? [[first, Math.min(last, completions - 1)] as const] : [];
  });
  return joined(intervals);
}

/**
 * Formats the set as Kubernetes does: two consecutive indexes as `1,2`, and more as a range such as
 * `1-3`.
 */
export function formatIndexSet(set: IndexSet): string {
  return set
    .map(([first, last]) => {
      if (first === last) return String(first);
      return `${first}${last === first + 1 ? ',' : '-'}${last}`;
    })
    .join(',');
}

export function unionOf(...sets: readonly IndexSet[]): IndexSet {
  return joined(sets.flat());
}

export function indexSetOf(indexes: Iterable<number>): IndexSet {
  return joined([...indexes].map((index) => [index, index] as const));
}

function joined(intervals: IndexSet): IndexSet {
  const result: [number, number][] = [];
  for (const [first, last] of intervals.toSorted(([left], [right]) => left - right)) {
    const previous = result.at(-1);
    if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else result.push([first, last]);
  }
  return result;
}

export function countOf(set: IndexSet): number {
  return set.reduce((sum, [first, last]) => sum + last - first + 1, 0);
}

export function hasIndex(set: IndexSet, index: number): boolean {
  return set.some(([first, last]) => first <= index && index <= last);
}

/** How many indexes two sets have in common. */
export function commonCount(left: IndexSet, right: IndexSet): number {
  return countOf(left) + countOf(right) - countOf(unionOf(left, right));
}

/** The first `count` indexes below `completions` that are not in the set. */
export function firstMissing(
  set: IndexSet,
  { count, completions }: { count: number; completions: number },
): number[] {
  const missing: number[] = [];
  let next = 0;
  for (const [first, last] of [...set, [completions, completions] as const]) {
    while (next < Math.min(first, completions) && missing.length < count) missing.push(next++);
    next = Math.max(next, last + 1);
  }
  return missing;
}
