// Size limits for sets (OS-107). Planning uses memory for every ordinal, so user input must be
// bounded.
import type { AnySet, OrdinalRange } from './any-set.ts';
import { MEMBERS_MAX, parseRanges } from './ordinal-ranges.ts';

/**
 * The maximum number of ordinal ranges in a list. It is limited because every ordinal is looked up
 * in these lists.
 */
export const RANGES_MAX = 1000;

/** A sentence for each limit that a StatefulSet or an OrdinalSet exceeds. */
export function limitFaults({ spec }: AnySet): string[] {
  const { replicas = 1, ordinals, overrides = [], clusters = [], updateStrategy } = spec ?? {};
  const surge = updateStrategy?.rollingUpdate?.maxSurge ?? 0;
  const extra = typeof surge === 'number' ? surge : (Number.parseInt(surge) * replicas) / 100;
  const tooMany = (path: string, value: unknown) =>
    `${path}: Invalid value: ${JSON.stringify(value)}: must be at most ${MEMBERS_MAX} members`;
  const ofClusters = clusters.flatMap((cluster) => String(cluster.ordinals ?? '').split(','));
  // Count an override without ordinals as one range, because it costs as much to process.
  const ofOverrides = overrides.flatMap((override) =>
    override.ordinals.length > 0 ? override.ordinals : [''],
  );
  return [
    ...(replicas > MEMBERS_MAX ? [tooMany('spec.replicas', replicas)] : []),
    ...(extra > MEMBERS_MAX ? [tooMany('spec.updateStrategy.rollingUpdate.maxSurge', surge)] : []),
    ...rangeFaults('spec.ordinals.removed', ordinals?.removed),
    ...rangeFaults('spec.ordinals.offline', ordinals?.offline),
    ...rangeFaults('spec.overrides', ofOverrides),
    ...rangeFaults('spec.clusters', ofClusters),
  ];
}

function rangeFaults(path: string, list: readonly OrdinalRange[] = []): string[] {
  if (list.length > RANGES_MAX) {
    return [`${path}: Too many: ${list.length}: must have at most ${RANGES_MAX} ranges`];
  }
  return parseRanges(list)
    .filter(({ first, last }) => last - first >= MEMBERS_MAX)
    .map(
      ({ first, last }) =>
        `${path}: Invalid value: "${first}-${last}": a range must have at most ${MEMBERS_MAX} ordinals`,
    );
}
