import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { scenarios, selectRuns } from './catalog.ts';
import type { Run } from './suite.ts';

const titlesOf = (runs: Run[]) =>
  runs.map(({ scenario, profile }) => `${scenario.name} ${profile}`);

test('every row of the table in the OrdinalSet guide has a scenario', () => {
  const guide = readFileSync(new URL('../../docs/guides/ordinalset.md', import.meta.url), 'utf8');
  const table = /^\| Task .*\n.*\n((?:\|.*\n)+)/im.exec(guide)?.[1] ?? '';
  const rows = Array.from(table.matchAll(/^\| (.*?) +\|/gm), ([, row = '']) => row);
  expect(scenarios.flatMap((scenario) => scenario.rows ?? []).sort()).toEqual(rows.sort());
});

test('consecutive slices cover the whole suite', () => {
  const slices = Array.from({ length: 4 * scenarios.length }, (_, slice) =>
    selectRuns({ cluster: 'real', slice }),
  );
  const all = titlesOf(selectRuns({ cluster: 'real' }));
  expect(new Set(titlesOf(slices.flat()))).toEqual(new Set(all));
  for (const slice of slices) {
    expect(slice.filter(({ scenario }) => scenario.runsAlone)).toHaveLength(1);
  }
});

test('the scenarios with addons run alone, because those have cluster-wide objects', () => {
  const runs = selectRuns({ cluster: 'real', profiles: ['addons'] });
  expect(runs.filter(({ scenario }) => !scenario.runsAlone)).toEqual([]);
});

test('a selection that would run nothing is refused', () => {
  expect(() => selectRuns({ cluster: 'real', scenarios: ['typo'] })).toThrow('typo is none of');
  expect(() => selectRuns({ cluster: 'embedded', scenarios: ['postgresql'] })).toThrow('matches');
});
