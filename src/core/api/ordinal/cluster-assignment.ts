// Reads which cluster has which members of a set that spans several clusters (OS-701).
import { memoized } from '../../base/pure/memoize.ts';
import type { Pod } from '../generated/types.ts';
import type { AnySet, ClusterAssignment } from './any-set.ts';
import { ordinalsIn, parseOrdinals } from './ordinal-ranges.ts';

/** All clusters of a set: those in its division, followed by new ones from its spec. */
export function contextsOf({ spec }: AnySet, division: ClusterAssignment | undefined): string[] {
  const all = [...(division?.clusters ?? []), ...(spec?.clusters ?? [])];
  return [...new Set(all.map(({ context }) => context))];
}

export const clusterSpecOf = ({ spec }: AnySet, name: string) =>
  spec?.clusters?.find(({ context }) => context === name);

export const clusterShareOf = (division: ClusterAssignment | undefined, name: string) =>
  division?.clusters.find(({ context }) => context === name);

/**
 * A scheduling gate that holds a new pod until a later sync confirms that it is in the right
 * cluster. It is needed because a create request that timed out may still take effect much later.
 */
export const PLACEMENT_GATE = 'apps.ordinal.dev/placed';

export const isGated = ({ spec }: Pod): boolean =>
  spec?.schedulingGates?.some(({ name }) => name === PLACEMENT_GATE) === true;

/** The cluster of each ordinal. */
export const clusterByOrdinal = memoized(
  (division: ClusterAssignment): ReadonlyMap<number, string> =>
    new Map(
      division.clusters.flatMap(({ context, ordinals }) =>
        ordinalsIn(parseOrdinals(ordinals)).map((ordinal) => [ordinal, context] as const),
      ),
    ),
);

export const isFenced = (division: ClusterAssignment, context: string): boolean =>
  clusterShareOf(division, context)?.fencedBy !== undefined;
