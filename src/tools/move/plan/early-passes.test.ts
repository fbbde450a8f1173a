import { expect, test } from 'vitest';
import { needsAnotherEarlyPass } from './early-passes.ts';

test.each([
  ['a long first pass', 1, 9000, [], true],
  ['a much shorter second pass', 1, 2000, [9000], true],
  ['a short pass', 1, 400, [], false],
  ['a pass that is hardly shorter', 1, 8000, [9000], false],
  ['a pass that had nothing to send', 0, 2000, [9000], false],
  ['the fifth pass', 1, 1000, [16_000, 8000, 4000, 2000], true],
  ['the sixth pass', 1, 1000, [32_000, 16_000, 8000, 4000, 2000], false],
])('whether a member is copied again after %s', (_, sentBytes, tookMs, earlierMs, expected) => {
  expect(needsAnotherEarlyPass({ sentBytes, tookMs }, earlierMs)).toBe(expected);
});
