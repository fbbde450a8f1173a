import { expect, test } from 'vitest';
import { divideAmongClusters, DURATIONS, secondsOf } from './balance.ts';
import { scenarios, selectRuns } from './catalog.ts';
import type { Run } from './suite.ts';

const shardsOf = (oneProfile: boolean) =>
  [1, 2, 3].map((number) => selectRuns({ cluster: 'real', oneProfile, shard: { number, of: 3 } }));
const titlesOf = (runs: readonly Run[]) =>
  runs.map(({ scenario, profile }) => `${scenario.name} ${profile}`).toSorted();

test.each([true, false])('no shard takes 10% longer than another (one profile: %s)', (one) => {
  const seconds = shardsOf(one).map(secondsOf);
  expect(Math.max(...seconds)).toBeLessThan(1.1 * Math.min(...seconds));
});

test('several clusters run each scenario once, with all its profiles on the same cluster', () => {
  const [shard = []] = shardsOf(false);
  const parts = divideAmongClusters(shard, 4);
  expect(titlesOf(parts.flat())).toEqual(titlesOf(shard));
  const names = parts.flatMap((part) => [...new Set(part.map(({ scenario }) => scenario.name))]);
  expect(names).toEqual([...new Set(names)]);
});

test('only scenarios that run alone share the machine with other clusters', () => {
  const [shard = []] = shardsOf(true);
  const [, ...together] = divideAmongClusters(shard, 4);
  const alone = shard.filter(({ scenario }) => scenario.runsAlone);
  expect(titlesOf(together.flat())).toEqual(titlesOf(alone));
  expect(Math.max(...together.map(secondsOf))).toBeLessThan(secondsOf(alone) / 2);
});

test('each recorded duration belongs to a scenario', () => {
  const names = scenarios.map(({ name }) => name);
  expect(Object.keys(DURATIONS).filter((name) => !names.includes(name))).toEqual([]);
});
