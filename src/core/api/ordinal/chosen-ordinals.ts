// Converts between a set's spec and an explicit list of ordinals, for operators.
import type { AnySet, AnySetSpec } from './any-set.ts';
import { parseRanges, rangeContaining, assertMemberLimit } from './ordinal-ranges.ts';

/** Returns the `replicas` and `ordinals` that give a set exactly the chosen ordinals. */
export function withOrdinals(chosen: Iterable<number>): Pick<AnySetSpec, 'replicas' | 'ordinals'> {
  const ordinals = [...new Set(chosen)].sort((a, b) => a - b);
  const removed = ordinals.flatMap((ordinal, index) => {
    const from = (ordinals[index - 1] ?? -1) + 1;
    return from < ordinal ? [`${from}-${ordinal - 1}`] : [];
  });
  return { replicas: ordinals.length, ordinals: { removed } };
}

/** The desired ordinals in ascending order. Throws RangeError for too many (OS-107). */
export function ordinalsOf({ spec }: AnySet): number[] {
  assertMemberLimit(spec?.replicas ?? 1);
  const { start = 0, removed = [] } = spec?.ordinals ?? {};
  const gaps = parseRanges(removed);
  const ordinals: number[] = [];
  for (let next = start; ordinals.length < (spec?.replicas ?? 1); next++) {
    const gap = rangeContaining(gaps, next);
    if (gap) next = gap.last;
    else ordinals.push(next);
  }
  return ordinals;
}
