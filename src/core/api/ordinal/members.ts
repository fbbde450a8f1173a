// The members of a set: the state of each ordinal, and the names of its pod and PVCs. The ordinals
// of a StatefulSet follow each other; an OrdinalSet may have holes (OS-201) and offline members
// (OS-202).
import { memoized } from '../../base/pure/memoize.ts';
import { nameOf } from '../meta/object.ts';
import { isStopped, type AnySet } from './any-set.ts';
import { assertMemberLimit, MEMBERS_MAX, parseRanges, rangeContaining } from './ordinal-ranges.ts';
import { RANGES_MAX } from './set-limits.ts';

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
  /** True unless the ordinal's state is `absent`. */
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

/** All members of a stopped set are offline (OS-208). */
export function desiredOrdinals(set: AnySet): DesiredOrdinals {
  const started = ordinalsOfStarted(set);
  if (!isStopped(set)) return started;
  return { count: 0, ordinalAt: () => -1, indexOf: () => -1, isMember: started.isMember };
}

function ordinalsOfStarted(set: AnySet): DesiredOrdinals {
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
  const start = ordinalStart(set);
  const count = set.spec?.replicas ?? 1;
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

export const ordinalsWithOffline = memoized(({ spec, ...set }: AnySet) =>
  ordinalsOfStarted({
    ...set,
    spec: spec && { ...spec, ordinals: { ...spec.ordinals, offline: [] } },
  }),
);

/**
 * What the spec asks for an ordinal. An `offline` member has no pod, and keeps its PVCs. The
 * retention policy applies only to `absent` ones.
 */
export function ordinalState(set: AnySet, ordinal: number): 'running' | 'offline' | 'absent' {
  const { indexOf, isMember } = desiredOrdinals(set);
  if (indexOf(ordinal) >= 0) return 'running';
  return isMember(ordinal) ? 'offline' : 'absent';
}

/**
 * True for an ordinal that `replicas` does not count. Such a member has to leave (OS-307), but its
 * state stays `offline` for as long as `ordinals.offline` lists it.
 */
export const isBeyondReplicas = (set: AnySet, ordinal: number) =>
  !ordinalsWithOffline(set).isMember(ordinal);

function listOf(set: AnySet, ordinals: (set: AnySet) => DesiredOrdinals): number[] {
  assertMemberLimit(set.spec?.replicas ?? 1);
  const { count, ordinalAt } = ordinals(set);
  return Array.from({ length: count }, (_, index) => ordinalAt(index));
}

/**
 * The ordinals that `replicas` counts, in ascending order and with the offline ones. Throws
 * RangeError for too many (OS-107).
 */
export const ordinalsOf = (set: AnySet): number[] => listOf(set, ordinalsWithOffline);

/** Those of `ordinalsOf` whose state is `running`. */
export const runningOrdinalsOf = (set: AnySet): number[] => listOf(set, desiredOrdinals);

/** The members that run unless the set is stopped. Their volumes have the application's data. */
export const activeOrdinalsOf = (set: AnySet): number[] => listOf(set, ordinalsOfStarted);

/** SS-101: `web-0`, without padding. */
export function podNameOf(set: AnySet, ordinal: number): string {
  return `${nameOf(set)}-${ordinal}`;
}

/** SS-201: `data-web-0`. */
export function claimName(template: string, set: AnySet, ordinal: number): string {
  return `${template}-${podNameOf(set, ordinal)}`;
}

/** Names of the claims that the pod of `ordinal` uses, in template order, without duplicates. */
export function claimNames(set: AnySet, ordinal: number): string[] {
  const names = (set.spec?.volumeClaimTemplates ?? []).map((template) =>
    claimName(nameOf(template), set, ordinal),
  );
  return names.length > 1 ? [...new Set(names)] : names;
}

/** The reverse of `claimName`. Undefined if no claim template of the set gives this name. */
export function memberClaimParts(
  name: string,
  set: AnySet,
): { template: string; ordinal: string } | undefined {
  for (const template of set.spec?.volumeClaimTemplates ?? []) {
    const prefix = `${nameOf(template)}-${nameOf(set)}-`;
    const ordinal = name.slice(prefix.length);
    if (name.startsWith(prefix) && /^\d+$/.test(ordinal)) {
      return { template: nameOf(template), ordinal };
    }
  }
  return undefined;
}

export const isClaimOfSet = (set: AnySet, name: string) =>
  memberClaimParts(name, set) !== undefined;
