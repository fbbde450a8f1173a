// `ordinal move` over two simulated clusters; `npm run sim -- --move --seeds 1000` runs more.
import { expect, test } from 'vitest';
import { runKilledMove, runMove, type MoveBug } from './run-move.ts';

/** In 30213 the old manifest is applied to a source that runs no member any more. */
const seeds = [1, 2, 3, 4, 5, 6, 30_213];
/** Draws an OrdinalSet of two members with hooks and a budget. */
const SWEPT_SEED = 51;

test.each(seeds)('seed %i: no write is lost, no ordinal runs twice, budgets hold', async (seed) => {
  expect((await runMove(seed)).violation).toBeUndefined();
});

test('a move that is killed at any of its writes can be resumed or reversed', async () => {
  let write = 0;
  for (let wasKilled = true; wasKilled;) {
    const run = await runKilledMove(SWEPT_SEED, ++write, write % 2 === 0);
    expect(run.violation, `write ${write}`).toBeUndefined();
    ({ wasKilled } = run);
  }
  expect(write).toBeGreaterThan(20);
}, 600_000);

test.each<[MoveBug, RegExp]>([
  ['skips-last-pass', /^keepsAcknowledgedWrites$/],
  ['overlooks-pods', /^(keepsAcknowledgedWrites|oneProcessPerIdentity)$/],
  ['overlooks-files', /^noFileIsLost$/],
  ['overlooks-budgets', /^keepsBudgets$/],
])(
  'the simulation detects a move that %s',
  async (bug, invariant) => {
    let found: string | undefined;
    for (let seed = 1; seed <= 30 && found === undefined; seed++) {
      found = (await runMove(seed, bug)).violation?.invariant;
    }
    expect(found).toMatch(invariant);
  },
  600_000,
);
