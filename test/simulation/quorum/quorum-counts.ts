// No invariant can ask that an OrdinalSet always does as well as a StatefulSet. So many seeds are
// counted instead, and a planner that gets worse leaves these limits.

/** Whether each ended with a quorum, without any help. */
export interface Quorums {
  readonly set: boolean;
  readonly twin: boolean;
}

/** With fewer seeds, chance could leave the limits. */
const SEEDS_MIN = 300;

/** Each limit is over three standard deviations of 300 seeds from the share that is usual. */
const COUNTS = [
  { who: 'the OrdinalSet', has: ({ set }: Quorums) => set, least: 0.86 },
  { who: 'the StatefulSet', has: ({ twin }: Quorums) => twin },
  { who: 'only the OrdinalSet', has: ({ set, twin }: Quorums) => set && !twin, least: 0.24 },
  { who: 'only the StatefulSet', has: ({ set, twin }: Quorums) => twin && !set, most: 0.05 },
];

export function judgeCounts(seeds: readonly Quorums[]) {
  const counts = (seeds.length > 0 ? COUNTS : []).map(({ who, has, least = 0, most = 1 }) => {
    const count = seeds.filter(has).length;
    const [low, high] = [Math.ceil(least * seeds.length), Math.floor(most * seeds.length)];
    const fails = seeds.length >= SEEDS_MIN && (count < low || count > high);
    const line = `${who} ended with a quorum in ${count} of ${seeds.length} seeds`;
    return { fails, line: fails ? `FAILED: ${line}, and not in ${low} to ${high}` : line };
  });
  return {
    lines: counts.map(({ line }) => line),
    isWithinLimits: !counts.some(({ fails }) => fails),
  };
}
