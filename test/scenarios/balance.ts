// Divides scenarios into parts that take about the same time.
import { readFileSync } from 'node:fs';
import type { Run } from './suite.ts';

/** How many scenarios share a cluster at once. More would starve the kubelets on two cores. */
export const SIDE_BY_SIDE = 8;
/** For a scenario that has not been measured yet. */
const USUAL_SECONDS = 120;

/** In seconds. `node test/real/record-durations.mjs` writes the file. */
export const DURATIONS: Readonly<Record<string, number>> = JSON.parse(
  readFileSync(new URL('durations.json', import.meta.url), 'utf8'),
);

/** The runs of one scenario, which stay together because they may wait for each other. */
type Group = readonly Run[];

const runsAlone = (group: Group) => group[0]?.scenario.runsAlone === true;

/** How long these runs occupy a cluster. */
export function secondsOf(runs: readonly Run[]): number {
  const seconds = groupsOf(runs).map((group) => {
    const measured = DURATIONS[group[0]!.scenario.name] ?? USUAL_SECONDS;
    return runsAlone(group) ? measured : (measured * group.length) / SIDE_BY_SIDE;
  });
  return seconds.reduce((sum, one) => sum + one, 0);
}

function groupsOf(runs: readonly Run[]): Group[] {
  const groups = new Map<Run['scenario'], Group>();
  for (const run of runs) groups.set(run.scenario, [...(groups.get(run.scenario) ?? []), run]);
  return [...groups.values()];
}

/** Adds each group, longest first, to the part that is then the shortest. */
function dealOut(groups: readonly Group[], count: number): Run[][] {
  const parts = Array.from({ length: count }, () => ({ runs: [] as Run[], seconds: 0 }));
  for (const group of groups.toSorted((left, right) => secondsOf(right) - secondsOf(left))) {
    const shortest = parts.reduce((best, part) => (part.seconds < best.seconds ? part : best));
    shortest.runs.push(...group);
    shortest.seconds += secondsOf(group);
  }
  return parts.map(({ runs }) => runs);
}

/** Each shard gets its share of both kinds, because only one of them gains from more clusters. */
export function divideIntoShards(runs: readonly Run[], count: number): Run[][] {
  const groups = groupsOf(runs);
  const alone = dealOut(groups.filter(runsAlone), count);
  const others = dealOut(
    groups.filter((group) => !runsAlone(group)),
    count,
  );
  return alone.map((part, index) => [...others[index]!, ...part]);
}

/**
 * The first cluster has the machine to itself, because the scenarios that run side by side keep
 * the processors busy. The others then share those that run alone, which mostly wait.
 */
export function divideAmongClusters(runs: readonly Run[], count: number): Run[][] {
  if (count === 1) return [[...runs]];
  const sideBySide = runs.filter(({ scenario }) => !scenario.runsAlone);
  return [sideBySide, ...dealOut(groupsOf(runs).filter(runsAlone), count - 1)];
}
