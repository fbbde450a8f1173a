// Lists of ordinals as users write them: `[1, "3-5"]`.
import type { OrdinalRange } from './any-set.ts';

/** The size limit of a set or a range. Kubernetes itself supports 150,000 pods in a cluster. */
export const MEMBERS_MAX = 100_000;

export interface Range {
  readonly first: number;
  readonly last: number;
}

/** Returns undefined unless the text is an ordinal or a range. */
export function parseRange(text: OrdinalRange): Range | undefined {
  const [, from, to = from] = /^\s*(\d{1,9})(?:\s*-\s*(\d{1,9}))?\s*$/.exec(String(text)) ?? [];
  const first = Number(from);
  const last = Number(to);
  return first <= last ? { first, last } : undefined;
}

export function parseRanges(list: readonly OrdinalRange[] = []): readonly Range[] {
  return list.map(parseRange).filter((range) => range !== undefined);
}

/** Parses a comma-separated list, as `formatOrdinals` writes it. */
export function parseOrdinals(text: OrdinalRange = ''): readonly Range[] {
  return parseRanges(String(text).split(','));
}

/** Throws RangeError for more ordinals than a set may have (OS-107). */
export function ordinalsIn(ranges: readonly Range[]): number[] {
  // Twice the limit, to allow for the extra pods of maxSurge.
  assertMemberLimit(
    ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0),
    2 * MEMBERS_MAX,
  );
  return ranges.flatMap(({ first, last }) =>
    Array.from({ length: last - first + 1 }, (_, index) => first + index),
  );
}

export function assertMemberLimit(members: number, most = MEMBERS_MAX): void {
  if (members <= most) return;
  throw new RangeError(`the set has ${members} members, and at most ${MEMBERS_MAX} are supported`);
}

export function rangeContaining(ranges: readonly Range[], ordinal: number): Range | undefined {
  return ranges.find(({ first, last }) => first <= ordinal && ordinal <= last);
}

/** Formats ordinals as ranges, such as `0-2,4`. The order of the input does not matter. */
export function formatOrdinals(ordinals: readonly number[]): string {
  const ranges: { first: number; last: number }[] = [];
  for (const ordinal of ordinals.toSorted((a, b) => a - b)) {
    const open = ranges.at(-1);
    if (open?.last === ordinal - 1) open.last = ordinal;
    else ranges.push({ first: ordinal, last: ordinal });
  }
  return ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`)).join();
}

/** The ordinals in a field of the status, such as `0-2,4`. */
export const listedOrdinals = (list: string | undefined) =>
  new Set(ordinalsIn(parseOrdinals(list)));
