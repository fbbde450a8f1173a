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
  const parts = divideAmongClusters(shard, 3);
  expect(titlesOf(parts.flat())).toEqual(titlesOf(shard));
  const names = parts.flatMap((part) => [...new Set(part.map(({ scenario }) => scenario.name))]);
  expect(names).toEqual([...new Set(names)]);
  expect(Math.max(...parts.map(secondsOf))).toBeLessThan(secondsOf(shard) / 2);
});

test('no cluster starts for nothing', () => {
  const runs = selectRuns({ cluster: 'real', scenarios: ['fencing'] });
  expect(divideAmongClusters(runs, 3)).toEqual([runs]);
});

test('each recorded duration belongs to a scenario', () => {
  const names = scenarios.map(({ name }) => name);
  expect(Object.keys(DURATIONS).filter((name) => !names.includes(name))).toEqual([]);
});
