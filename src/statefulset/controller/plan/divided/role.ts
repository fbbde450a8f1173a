// Determines a set's home cluster, which makes its decisions (OS-705 … OS-707). The newest division
// names it, and each cluster stores that division in the set's status.
import type { ClusterAssignment } from '../../../../core/api/ordinal/any-set.ts';
import {
  clusterByOrdinal,
  clusterSpecOf,
  isFenced,
} from '../../../../core/api/ordinal/cluster-assignment.ts';
import { isMarkedFenced } from '../../../../core/api/ordinal/fence-marks.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { compareHomes, isNewerAssignment, unfencedUnreachableClusters } from './division.ts';
import type { ClusterObservation } from './observation.ts';

export type DividedRole =
  /**
   * Another cluster has a newer division. If `withSpec` is set, that division comes from a later
   * home cluster, so the spec must be taken over as well.
   */
  | {
      readonly type: 'learn';
      readonly from: string;
      readonly division: ClusterAssignment;
      readonly withSpec: boolean;
    }
  /** The local cluster becomes the home. */
  | { readonly type: 'begin'; readonly division: ClusterAssignment }
  | { readonly type: 'home' | 'copy'; readonly division: ClusterAssignment }
  /** There is no home yet. */
  | { readonly type: 'wait' };

export function roleOf(observation: ClusterObservation): DividedRole {
  const { self, set, seen } = observation;
  const own = set.status?.division;
  let newest: { from: string; division: ClusterAssignment } | undefined;
  for (const [from, { set: other }] of seen) {
    const division = other?.status?.division;
    if (division && isNewerAssignment(division, newest?.division ?? own))
      newest = { from, division };
  }
  if (newest) {
    const isLater = !own || compareHomes(newest.division, own) > 0;
    return { type: 'learn', ...newest, withSpec: isLater && newest.division.home !== self };
  }
  if (!own) return firstRole(observation);
  if (own.home === self) return { type: 'home', division: own };
  const taken = takenOver(observation, own);
  return taken ? { type: 'begin', division: taken } : { type: 'copy', division: own };
}

/**
 * The role of this cluster before any division exists. The first home is the first cluster in
 * `spec.clusters` to which the manifest was applied.
 */
function firstRole(observation: ClusterObservation): DividedRole {
  const { self, set, seen, nowMs } = observation;
  const division = { home: self, epoch: 1, since: formatTime(nowMs), serial: 0, clusters: [] };
  const first = set.spec?.clusters?.find(
    ({ context }) => !isMarkedFenced(set, context) && seen.get(context)?.set,
  );
  if (first?.context !== self || unfencedUnreachableClusters(observation, division).length > 0)
    return { type: 'wait' };
  return { type: 'begin', division };
}

/**
 * A takeover requires that the home is fenced, and that every other cluster has answered or is
 * fenced too.
 */
function takenOver(
  observation: ClusterObservation,
  division: ClusterAssignment,
): ClusterAssignment | undefined {
  const { self, set, fencedByHook, nowMs } = observation;
  const isOff = (context: string) => isMarkedFenced(set, context) || fencedByHook.has(context);
  if (!isOff(division.home) || isOff(self) || !clusterSpecOf(set, self)) return undefined;
  const clusters = division.clusters.map(({ fencedBy, ...share }) => {
    const by = fencedByHook.has(share.context) ? 'Hook' : fencedBy;
    return share.context === self || !by ? share : { ...share, fencedBy: by };
  });
  const { epoch, serial } = division;
  const next = { home: self, epoch: epoch + 1, since: formatTime(nowMs), serial, clusters };
  return unfencedUnreachableClusters(observation, next).length === 0 ? next : undefined;
}

const FENCE_AFTER_SECONDS = 60;

/**
 * Returns the clusters to call the `fence` hook for. In a network partition, at most one side calls
 * the hook: the side with the majority of members, or with exactly half of them and the home
 * cluster.
 */
export function clustersToFence(
  observation: ClusterObservation,
  division: ClusterAssignment,
): string[] {
  const { self, set, seen, silent, fencedByHook } = observation;
  const hook = set.spec?.hooks?.fence;
  if (!hook || isFenced(division, self)) return [];
  const living = division.clusters
    .filter(({ fencedBy }) => !fencedBy)
    .map((cluster) => cluster.context);
  const near = living.filter((context) => seen.has(context));
  const caller = near.includes(division.home) ? division.home : near[0];
  const held = [...clusterByOrdinal(division).values()].filter((context) =>
    living.includes(context),
  );
  const lead = 2 * held.filter((context) => near.includes(context)).length - held.length;
  if (caller !== self || lead < (self === division.home ? 0 : 1)) return [];
  const afterMs = (hook.afterSeconds ?? FENCE_AFTER_SECONDS) * 1000;
  return living.filter((context) => {
    const silence = silent.get(context);
    return silence?.cause === 'Lost' && silence.forMs >= afterMs && !fencedByHook.has(context);
  });
}
