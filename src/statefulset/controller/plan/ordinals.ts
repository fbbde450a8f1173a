// Which ordinals a set has pods for. Those of a StatefulSet follow each other; an OrdinalSet may
// have holes (OS-201) and offline members (OS-202).
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  MEMBERS_MAX,
  ordinalsIn,
  parseOrdinals,
  parseRanges,
  rangeContaining,
} from '../../../core/api/ordinal/ordinal-ranges.ts';
import { RANGES_MAX } from '../../../core/api/ordinal/set-limits.ts';
import { memoized } from './cache/memoize.ts';

const ORDINAL_MAX = 2 ** 31 - 1;

export interface DesiredOrdinals {
  /** How many pods the set is to have. */
  readonly count: number;
  /** The first ordinal, if the others follow it without a hole. */
  readonly start?: number;
  /** Returns the ordinal at a position. The ordinals are in ascending order. */
  readonly ordinalAt: (index: number) => number;
  /** Returns -1 if the set should have no pod with this ordinal. */
  readonly indexOf: (ordinal: number) => number;
  /** True for members of the set, including offline ones. Their PVCs are kept. */
  readonly isMember: (ordinal: number) => boolean;
}

/** SS-761: defaults to 0. */
export function ordinalStart(set: AnySet): number {
  return set.spec?.ordinals?.start ?? 0;
}

/**
 * Ignores the holes of an oversized set. Such a set is rejected (OS-107), but callers still ask for
 * its size.
 */
const withHoles = memoized((set: AnySet) => (isOversized(set) ? range(set) : someOf(set)));

export function desiredOrdinals(set: AnySet): DesiredOrdinals {
  const { removed = [], offline = [] } = set.spec?.ordinals ?? {};
  return removed.length === 0 && offline.length === 0 ? range(set) : withHoles(set);
}

/**
 * True if the set is too large to plan. The limit is twice MEMBERS_MAX, because the extra members
 * of an update (OS-320) may double a set's size.
 */
function isOversized({ spec }: AnySet): boolean {
  const { removed = [], offline = [] } = spec?.ordinals ?? {};
  const ranges = Math.max(removed.length, offline.length);
  return (spec?.replicas ?? 1) > 2 * MEMBERS_MAX || ranges > RANGES_MAX;
}

function range(set: AnySet): DesiredOrdinals {
  const [start, count] = [ordinalStart(set), set.spec?.replicas ?? 1];
  const isMember = (ordinal: number) => ordinal >= start && ordinal < start + count;
  return {
    count,
    start,
    isMember,
    ordinalAt: (index) => start + index,
    indexOf: (ordinal) => (isMember(ordinal) ? ordinal - start : -1),
  };
}

function someOf(set: AnySet): DesiredOrdinals {
  const removed = parseRanges(set.spec?.ordinals?.removed);
  const offline = parseRanges(set.spec?.ordinals?.offline);
  const ordinals: number[] = [];
  const indexes = new Map<number, number>();
  let left = set.spec?.replicas ?? 1;
  for (let ordinal = ordinalStart(set); left > 0 && ordinal <= ORDINAL_MAX; ordinal++) {
    const hole = rangeContaining(removed, ordinal);
    if (hole) {
      ordinal = hole.last;
      continue;
    }
    left--;
    if (rangeContaining(offline, ordinal)) continue;
    indexes.set(ordinal, ordinals.length);
    ordinals.push(ordinal);
  }
  return {
    count: ordinals.length,
    ordinalAt: (index) => ordinals[index] ?? -1,
    indexOf: (ordinal) => indexes.get(ordinal) ?? -1,
    isMember: (ordinal) => indexes.has(ordinal) || rangeContaining(offline, ordinal) !== undefined,
  };
}

/** True with the policy OrderedReady, under which each pod waits for the previous one. */
export const isOrdered = ({ spec }: AnySet) => spec?.podManagementPolicy !== 'Parallel';

export const executionOrderOf = (set: AnySet) => (isOrdered(set) ? 'serial' : 'slow-start');

/** The ordinals in a field of the status, such as `0-2,4`. */
export const listedOrdinals = (list: string | undefined) =>
  new Set(ordinalsIn(parseOrdinals(list)));

export const ordinalsWithOffline = memoized(({ spec, ...set }: AnySet) =>
  desiredOrdinals({
    ...set,
    spec: spec && { ...spec, ordinals: { ...spec.ordinals, offline: [] } },
  }),
);

/** True for an ordinal that is beyond `replicas`, even if `ordinals.offline` still lists it. */
export const isRemoved = (set: AnySet, ordinal: number) =>
  !ordinalsWithOffline(set).isMember(ordinal);

/**
 * OS-323: how many members an update may take down beside the offline ones, in a set without
 * `minAvailable`. With `hooks.leave`, an offline member has not left, so it is still a voter.
 */
export function spareBesideOffline(set: AnySet): number {
  const { minAvailable, hooks, replicas = 1 } = set.spec ?? {};
  if (minAvailable !== undefined || !hooks?.leave) return Infinity;
  const { count } = desiredOrdinals(set);
  const spare = count - (Math.floor(replicas / 2) + 1);
  // Members that are ready without a majority do not need one.
  return count < replicas && spare >= 0 ? spare : Infinity;
}
