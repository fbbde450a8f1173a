import { expect, test } from 'vitest';
import { runDivided } from './random-run.ts';

// `npm run sim -- --clusters --seeds 100` runs more.
test.each([13])(
  'OS-701, OS-709: a multi-cluster set keeps all invariants and converges with seed %i',
  async (seed) => {
    const { world } = await runDivided(seed);
    expect(world.violation, world.violation && world.trace.slice(-60).join('\n')).toBeUndefined();
  },
  600_000,
);

test('the simulation detects PDBs that do not keep the quorum', async () => {
  const { world } = await runDivided(5, 'budgets-ask-nothing');
  expect(world.violation?.invariant).toBe('quorum');
});
