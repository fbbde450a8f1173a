// `ordinal move` over two simulated clusters; `npm run sim -- --move --seeds 1000` runs more.
import { expect, test } from 'vitest';
import { runMove, runStruckMove, type MoveBug } from './run-move.ts';

/** In 30213 the old manifest is applied to a source that runs no member any more. */
const seeds = [1, 2, 3, 6, 7, 30_213];
/** These draw releases of two and of three sets. */
const RELEASE_SEEDS = [5, 10, 15, 20];
/** These draw Deployments, a CronJob and PVCs, with no set, one and two. */
const APPLICATION_SEEDS = [4, 9, 14];
/** A Job begins on the PVC of a set while the release is checked. */
const NEW_JOB_SEED = 2219;
/** A command is suspended before its checks, and wakes while another one stops the workloads. */
const LATE_BEGINNER_SEED = 2734;
/** Draws an OrdinalSet of two members with hooks and a budget. */
const SWEPT_SEED = 51;

test.each([...seeds, ...RELEASE_SEEDS, ...APPLICATION_SEEDS, NEW_JOB_SEED, LATE_BEGINNER_SEED])(
  'seed %i: no write is lost, no ordinal runs twice, budgets hold',
  async (seed) => {
    expect((await runMove(seed)).violation).toBeUndefined();
  },
);

test.each([
  ['a set', 'kill', SWEPT_SEED],
  ['a release of two sets', 'kill', 5],
  ['a release of two sets', 'interrupt', 5],
  ['a release of three sets', 'kill', 10],
  ['Deployments and a CronJob', 'kill', 4],
  ['an application with a set', 'kill', 9],
  ['an application with a set', 'interrupt', 9],
] as const)(
  'a move of %s can be resumed or reversed after one %s at any write',
  async (_, type, seed) => {
    let write = 0;
    for (let wasStruck = true; wasStruck;) {
      const run = await runStruckMove(seed, { type, write: ++write, isBack: write % 2 === 0 });
      expect(run.violation, `write ${write}`).toBeUndefined();
      ({ wasStruck } = run);
    }
    expect(write).toBeGreaterThan(20);
  },
  1_800_000,
);

test('the simulation detects a release whose sets have no common decision', async () => {
  const found = [];
  for (const seed of RELEASE_SEEDS)
    found.push((await runMove(seed, 'decides-alone')).violation?.invariant);
  expect(found).toContain('oneClusterAtATime');
}, 600_000);

test.each<[MoveBug, string]>([
  ['has-no-gate', 'oneClusterWritesClaim'],
  ['overlooks-workloads', 'keepsAcknowledgedWrites'],
])(
  'the simulation detects the move of an application that %s',
  async (bug, invariant) => {
    const found: (string | undefined)[] = [];
    for (let seed = 4; seed < 200 && !found.includes(invariant); seed += 5)
      found.push((await runMove(seed, bug)).violation?.invariant);
    expect(found).toContain(invariant);
  },
  600_000,
);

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
