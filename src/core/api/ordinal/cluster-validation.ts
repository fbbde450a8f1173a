// Validates `spec.clusters` of an OrdinalSet.
import { type AnySet, type AnySetSpec, isDividedSet, type SetCluster } from './any-set.ts';
import {
  parseOrdinals,
  parseRange,
  parseRanges,
  type Range,
  rangeContaining,
} from './ordinal-ranges.ts';

/** Returns a message for each validation error in `spec.clusters`. */
export function clusterFaults(set: AnySet): string[] {
  const { spec } = set;
  if (!spec || !isDividedSet(set)) return [];
  const { clusters } = spec;
  if (!clusters) return localFields(set);
  const wrong = clusters.flatMap((_, at) => entryFaults(clusters, at));
  if (clusters.every(({ fenced }) => fenced)) wrong.push('spec.clusters: all of them are fenced');
  const homeless = wrong.length === 0 ? firstWithoutCluster(spec, clusters) : undefined;
  if (homeless !== undefined) {
    wrong.push(`spec.clusters: no cluster has the ordinal ${homeless}, which replicas asks for`);
  }
  return [...wrong, ...localFields(set)];
}

function entryFaults(clusters: readonly SetCluster[], at: number): string[] {
  const { context, ordinals } = clusters[at] as SetCluster;
  const path = `spec.clusters[${at}]`;
  const earlier = clusters.slice(0, at);
  if (earlier.some((other) => other.context === context)) {
    return [`${path}.context: Duplicate value: ${JSON.stringify(context)}`];
  }
  if (ordinals === undefined) return [];
  const invalid = `${path}.ordinals: Invalid value: ${JSON.stringify(ordinals)}`;
  const parts = String(ordinals).split(',');
  if (parts.some((part) => !parseRange(part))) {
    return [`${invalid}: must be ordinals or ranges such as "0-2,6"`];
  }
  return earlier.flatMap((other) => {
    const shared = firstShared(parseOrdinals(ordinals), parseOrdinals(other.ordinals));
    return shared === undefined ? [] : [`${invalid}: ${other.context} has ${shared}, too`];
  });
}

function firstShared(left: readonly Range[], right: readonly Range[]): number | undefined {
  const starts = [...left, ...right].map(({ first }) => first).toSorted((a, b) => a - b);
  return starts.find(
    (ordinal) => rangeContaining(left, ordinal) && rangeContaining(right, ordinal),
  );
}

/**
 * Finds the first desired ordinal that no cluster has. It steps through ranges instead of ordinals,
 * because there may be a billion replicas.
 */
function firstWithoutCluster(spec: AnySetSpec, clusters: readonly SetCluster[]) {
  const given = clusters.flatMap(({ ordinals }) => parseOrdinals(ordinals));
  const removed = parseRanges(spec.ordinals?.removed);
  let next = spec.ordinals?.start ?? 0;
  for (let left = spec.replicas ?? 1; left > 0;) {
    const hole = rangeContaining(removed, next);
    const range = hole ?? rangeContaining(given, next);
    if (!range) return next;
    const holes = removed.map(({ first }) => first).filter((first) => first > next);
    const end = Math.min(range.last + 1, ...holes);
    if (!hole) left -= end - next;
    next = end;
  }
  return undefined;
}

/** Reports the fields that work only in a single cluster. */
function localFields({ spec, status }: AnySet): string[] {
  const { fencing, volumeMigration, updateStrategy, stopped } = spec ?? {};
  const surge = updateStrategy?.rollingUpdate?.maxSurge ?? 0;
  const used = {
    stopped: (stopped || status?.stop) && 'a set is stopped and started in one cluster only',
    fencing: fencing && 'its Leases cannot fence a lost cluster; use hooks.fence',
    volumeMigration: volumeMigration && 'volumes are copied in one cluster only',
    'updateStrategy.rollingUpdate.maxSurge':
      surge !== 0 && surge !== '0%' && 'an extra member has no cluster',
  };
  return Object.entries(used).flatMap(([field, why]) =>
    why ? [`spec.${field}: Forbidden: not together with clusters: ${why}`] : [],
  );
}
