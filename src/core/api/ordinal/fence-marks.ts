// The two ways in which a user marks a cluster as fenced (OS-704): a field in the spec, and an
// annotation, which the next apply of the manifest leaves alone.
import {
  ORDINAL_GROUP,
  type AnySet,
  type ClusterAssignment,
  type ClusterShare,
} from './any-set.ts';
import { clusterByOrdinal, clusterSpecOf, isFenced } from './cluster-assignment.ts';
import { parseOrdinals, rangeContaining } from './ordinal-ranges.ts';

/** The names of the fenced clusters, separated by commas. */
export const FENCED_CLUSTERS_ANNOTATION = `${ORDINAL_GROUP}/fenced`;

export const annotatedFences = ({ metadata }: AnySet): string[] =>
  (metadata.annotations?.[FENCED_CLUSTERS_ANNOTATION] ?? '')
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean);

export const isMarkedFenced = (set: AnySet, context: string): boolean =>
  clusterSpecOf(set, context)?.fenced === true || annotatedFences(set).includes(context);

/**
 * The cluster where a member should end up. A fenced cluster's members stay in the cluster that
 * took them over.
 */
export function destinationOf(set: AnySet, division: ClusterAssignment, ordinal: number): string {
  const asked = set.spec?.clusters?.find(({ ordinals }) =>
    rangeContaining(parseOrdinals(ordinals), ordinal),
  )?.context;
  if (asked === undefined) return division.home;
  if (!isFenced(division, asked) && !isMarkedFenced(set, asked)) return asked;
  const holder = clusterByOrdinal(division).get(ordinal);
  const stays = holder !== undefined && !isFenced(division, holder) && clusterSpecOf(set, holder);
  return stays ? holder : division.home;
}

/** True if the set lets a fenced cluster have members again. */
export function liftsFence(set: AnySet, { context, fencedBy }: ClusterShare): boolean {
  const entry = clusterSpecOf(set, context);
  return !isMarkedFenced(set, context) && (fencedBy !== 'Hook' || !entry || entry.fenced === false);
}

/** The home that would discard a change of this set. Undefined unless the set is a copy. */
export function discardingHomeOf(set: AnySet): string | undefined {
  const { division, cluster } = set.status ?? {};
  // A copy that has fenced its home is about to become the home.
  const isCopy = division && division.home !== cluster && !isMarkedFenced(set, division.home);
  return isCopy ? division.home : undefined;
}
