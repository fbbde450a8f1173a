// Compares the forecasts of generated changes with what the real controller then does.
// CHANGES sets how many changes are compared, and TEST_SEED the first seed.
import { beforeAll, expect, test } from 'vitest';
import { compareSeed, type Comparison } from './compare.ts';
import { STATES } from './stories.ts';

const CHANGES = Number(process.env['CHANGES'] ?? (process.env['FULL_RUN'] === 'true' ? 100 : 40));
const FIRST_SEED = Number(process.env['TEST_SEED'] ?? 1);
const RIGHT_SHARE_MIN = 0.95;

const comparisons: Comparison[] = [];

beforeAll(async () => {
  for (let seed = FIRST_SEED; comparisons.length < CHANGES; seed++) {
    const comparison = await compareSeed(seed);
    if (comparison) comparisons.push(comparison);
  }
}, CHANGES * 5000);

const reportOf = (part: 'aboutData' | 'others', all = comparisons) =>
  all
    .filter((comparison) => comparison[part].length > 0)
    .map(
      (comparison) =>
        `seed ${comparison.seed} (${comparison.story.change.does}): ${comparison[part].join('; ')}`,
    );

test('every deleted PVC is announced, every announced one is deleted, and only a loss gets a question', () => {
  expect(reportOf('aboutData')).toEqual([]);
  expect(comparisons.filter(({ deletions }) => deletions > 0).length).toBeGreaterThan(CHANGES / 10);
});

test.for(STATES)(
  'the pods, their order and the other PVCs are as forecast for a set that is %s',
  (state) => {
    const own = comparisons.filter(({ story }) => story.state === state);
    const wrong = reportOf('others', own);
    const deleting = own.filter(({ deletions }) => deletions > 0).length;
    const summary = `${state}: ${own.length - wrong.length} of ${own.length} right, ${deleting} with deleted PVCs`;
    console.log([summary, ...wrong].join('\n'));
    expect(1 - wrong.length / own.length).toBeGreaterThanOrEqual(RIGHT_SHARE_MIN);
  },
);
