// `ordinal move` over two simulated clusters. `MOVE_SEEDS=1-2000` runs others, and tells the end of
// the trace of one that fails.
import { expect, test } from 'vitest';
import { runMove, type MoveBug } from './run-move.ts';

const [first = 1, last = first] = (process.env['MOVE_SEEDS'] ?? '1-16').split('-').map(Number);
const seeds = Array.from({ length: last - first + 1 }, (_, index) => first + index);
const TRACE_LINES = 150;

test.each(seeds)('seed %i: no write is lost, no ordinal runs twice, budgets hold', async (seed) => {
  const { violation, trace } = await runMove(seed);
  const told = trace.filter((line) => !/ GET |leases/.test(line)).slice(-TRACE_LINES);
  expect(violation, violation && told.join('\n')).toBeUndefined();
});

test.each<[MoveBug, RegExp]>([
  ['skips-last-pass', /^keepsAcknowledgedWrites$/],
  ['overlooks-pods', /^(keepsAcknowledgedWrites|oneProcessPerIdentity)$/],
  ['overlooks-budgets', /^keepsBudgets$/],
])('a move that %s is found out', async (bug, invariant) => {
  let found: string | undefined;
  for (let seed = 1; seed <= 200 && found === undefined; seed++) {
    found = (await runMove(seed, bug)).violation?.invariant;
  }
  expect(found).toMatch(invariant);
});
