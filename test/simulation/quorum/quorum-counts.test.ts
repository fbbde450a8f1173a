import { expect, test } from 'vitest';
import { judgeCounts } from './quorum-counts.ts';

const seedsOf = (both: number, onlySet: number, onlyTwin: number, neither: number) =>
  [
    { count: both, set: true, twin: true },
    { count: onlySet, set: true, twin: false },
    { count: onlyTwin, set: false, twin: true },
    { count: neither, set: false, twin: false },
  ].flatMap(({ count, ...quorums }) => Array.from({ length: count }, () => quorums));

test.each([
  ['the usual counts', seedsOf(170, 113, 1, 16), true],
  ['too few quorums', seedsOf(150, 90, 1, 59), false],
  ['too little gain', seedsOf(210, 60, 1, 29), false],
  ['too many losses', seedsOf(160, 110, 20, 10), false],
  ['too few seeds to tell', seedsOf(15, 6, 2, 7), true],
])('a run with %s is judged', (_title, seeds, isWithinLimits) => {
  expect(judgeCounts(seeds).isWithinLimits).toBe(isWithinLimits);
});
