import { expect, test } from 'vitest';
import { runDivided } from './random-run.ts';

/** `DIVIDED_SEEDS=1-500` for others. */
const [first = 1, last = first] = (process.env['DIVIDED_SEEDS'] ?? '13').split('-').map(Number);
const seeds = Array.from({ length: last - first + 1 }, (_, at) => first + at);

test.each(seeds)(
  'OS-701, OS-709: seed %i keeps all rules, and comes right',
  async (seed) => {
    const { world } = await runDivided(seed);
    expect(world.violation, world.violation && world.trace.slice(-60).join('\n')).toBeUndefined();
  },
  600_000,
);

test('it sees budgets that do not keep the quorum', async () => {
  const { world } = await runDivided(5, 'budgets-ask-nothing');
  expect(world.violation?.invariant).toBe('quorum');
});
