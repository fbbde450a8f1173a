// The division of a set: the assignment of its ordinals to clusters (OS-701 … OS-704). An ordinal
// belongs to one cluster, and passes to another only when its pod was seen to be gone, or its
// cluster is fenced.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { ClusterAssignment, ClusterShare } from '../../../../core/api/ordinal/any-set.ts';
import {
  clusterByOrdinal,
  clusterShareOf,
  clusterSpecOf,
  contextsOf,
  isFenced,
  isGated,
} from '../../../../core/api/ordinal/cluster-assignment.ts';
import {
  destinationOf,
  isMarkedFenced,
  liftsFence,
} from '../../../../core/api/ordinal/fence-marks.ts';
import { ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { formatOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf, parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { startedMembersOf } from '../membership/started-members.ts';
import { membersIn, type ClusterObservation } from './observation.ts';

/**
 * Positive if `a` comes from a later home cluster than `b`. Different homes never compare equal.
 */
export function compareHomes(a: ClusterAssignment, b: ClusterAssignment): number {
  const order = (left: string, right: string) => Number(left > right) - Number(left < right);
  return a.epoch - b.epoch || order(a.since, b.since) || order(b.home, a.home);
}

export function isNewerAssignment(a: ClusterAssignment, b: ClusterAssignment | undefined): boolean {
  return !b || (compareHomes(a, b) || a.serial - b.serial) > 0;
}

/** The clusters that are unreachable but not fenced. While there is one, no member moves. */
export function unfencedUnreachableClusters(
  { set, seen }: ClusterObservation,
  division: ClusterAssignment,
): string[] {
  return contextsOf(set, division).filter((context) => {
    if (seen.has(context) || isFenced(division, context)) return false;
    return !isMarkedFenced(set, context);
  });
}

/** The division that the home cluster wants now. Returns the same object if nothing changes. */
export function nextClusterAssignment(
  observation: ClusterObservation,
  division: ClusterAssignment,
): ClusterAssignment {
  const marked = division.clusters.map((share) => withFence(share, fenceOf(observation, share)));
  const fenced = { ...division, clusters: marked };
  const isWhole = unfencedUnreachableClusters(observation, fenced).length === 0;
  const clusters = isWhole ? placed(observation, withFencesLifted(observation, fenced)) : marked;
  if (jsonEqual(clusters, division.clusters)) return division;
  return { ...division, serial: division.serial + 1, clusters };
}

function withFence({ context, ordinals }: ClusterShare, fencedBy: ClusterShare['fencedBy']) {
  return { context, ordinals, ...(fencedBy && { fencedBy }) };
}

function fenceOf({ set, fencedByHook }: ClusterObservation, { context, fencedBy }: ClusterShare) {
  if (isMarkedFenced(set, context)) return 'Spec';
  return fencedBy ?? (fencedByHook.has(context) ? 'Hook' : undefined);
}

/**
 * Updates which clusters are fenced, and adds new clusters to the division. A fence is lifted only
 * after the cluster is seen to have no members.
 */
function withFencesLifted(
  observation: ClusterObservation,
  division: ClusterAssignment,
): ClusterAssignment {
  const { set, seen } = observation;
  const clusters = contextsOf(set, division).map((context) => {
    const share = clusterShareOf(division, context) ?? { context, ordinals: '' };
    if (isMarkedFenced(set, context)) return withFence(share, 'Spec');
    const isEmpty = seen.has(context) && membersIn(observation, context).length === 0;
    return liftsFence(set, share) && isEmpty ? withFence(share, undefined) : share;
  });
  return { ...division, clusters };
}

function placed(observation: ClusterObservation, division: ClusterAssignment): ClusterShare[] {
  const { set, seen } = observation;
  const living = division.clusters
    .filter(({ fencedBy }) => !fencedBy)
    .map((cluster) => cluster.context);
  const next = new Map<number, string>();
  for (const ordinal of ordinalsOf(set)) next.set(ordinal, destinationOf(set, division, ordinal));
  for (const context of living) {
    const started = membersIn(observation, context).filter((pod) => !isGated(pod));
    for (const pod of started) next.set(ordinalOf(pod), context);
  }
  // OS-307, OS-321: a removed member that may have to start again stays in the cluster of its PVCs.
  const departing =
    set.status?.leader?.departing?.map(({ name }) => parsePodName(name).ordinal) ?? [];
  const started = startedMembersOf(set);
  for (const ordinal of [...departing, ...started]) {
    const holder = clusterByOrdinal(division).get(ordinal);
    if (next.has(ordinal) || holder === undefined) continue;
    // One that has yet to leave can still do so when its fence is lifted.
    if (living.includes(holder) || started.has(ordinal)) next.set(ordinal, holder);
  }
  // Any pod pins its ordinal to its cluster, even if the set no longer owns it or it has not
  // started.
  for (const context of living) {
    for (const ordinal of seen.get(context)?.pods.map(ordinalOf) ?? []) {
      if (clusterByOrdinal(division).get(ordinal) === context) next.set(ordinal, context);
    }
  }
  return division.clusters
    .map((share) => {
      const own = [...next].flatMap(([ordinal, to]) => (to === share.context ? [ordinal] : []));
      return { ...share, ordinals: formatOrdinals(own) };
    })
    .filter((share) => !isForgotten(observation, division, share));
}

/** True for a cluster that the set no longer uses. */
export function isClusterUnused(
  { set }: ClusterObservation,
  { home }: ClusterAssignment,
  share: ClusterShare,
): boolean {
  return share.context !== home && share.ordinals === '' && !clusterSpecOf(set, share.context);
}

/**
 * How long a released cluster's link must be missing before the cluster is forgotten. A shorter gap
 * may only mean that the link is being renewed.
 */
const UNLINKED_MS = 60_000;

function isForgotten(
  observation: ClusterObservation,
  division: ClusterAssignment,
  share: ClusterShare,
): boolean {
  if (!isClusterUnused(observation, division, share)) return false;
  const seen = observation.seen.get(share.context);
  const silence = observation.silent.get(share.context);
  return seen ? !seen.set : silence?.cause === 'NotLinked' && silence.forMs >= UNLINKED_MS;
}

/**
 * The ordinals that `after` assigns to a different cluster than `before`. Their data does not move
 * with them.
 */
export function movedOrdinals(before: ClusterAssignment, after: ClusterAssignment) {
  return [...clusterByOrdinal(after)].flatMap(([ordinal, to]) => {
    const from = clusterByOrdinal(before).get(ordinal);
    return from === undefined || from === to ? [] : [{ ordinal, from, to }];
  });
}
