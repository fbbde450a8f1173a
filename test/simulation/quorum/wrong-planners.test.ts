// quorum.test.ts runs the same seeds with the right planner.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { REJECTING_SEEDS } from './rejecting-seeds.ts';

test.each(REJECTING_SEEDS)(
  'the planner %s fails seed %i in %s',
  async (planner, seed, invariant, steps?: number[]) => {
    const words = ['scripts/sim.mjs', `${seed}`, '--quorum', '--no-shrink', '--planner', planner];
    if (steps) words.push('--only', steps.join());
    await expect(promisify(execFile)(process.execPath, words)).rejects.toMatchObject({
      stdout: expect.stringContaining(`seed ${seed} FAILED: ${invariant}:`),
    });
  },
);
