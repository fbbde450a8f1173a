// The PVCs that a set has in other clusters. Only its status tells of them, because a command
// reads one cluster.
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { claimNames } from '../../../core/api/ordinal/members.ts';
import { ordinalsIn, parseOrdinals } from '../../../core/api/ordinal/ordinal-ranges.ts';

export interface RemoteClaims {
  readonly context: string;
  /** It may have further ones, of members that were scaled away. */
  readonly names: readonly string[];
}

/**
 * By cluster, the PVCs of the ordinals that pass the test. Empty unless this is the set's home,
 * because only a change there reaches other clusters.
 */
export function remoteClaimsOf(set: AnySet, includes = (_ordinal: number) => true): RemoteClaims[] {
  const { division, cluster, clusters = [] } = set.status ?? {};
  if (!division || division.home !== cluster || !set.spec?.volumeClaimTemplates?.length) return [];
  return division.clusters
    .filter(({ context }) => context !== cluster)
    .map(({ context, ordinals }) => {
      const { oldVolumes } = clusters.find((report) => report.context === context) ?? {};
      const all = [ordinals, oldVolumes].flatMap((list) => ordinalsIn(parseOrdinals(list)));
      return {
        context,
        names: all.filter(includes).flatMap((ordinal) => claimNames(set, ordinal)),
      };
    });
}
