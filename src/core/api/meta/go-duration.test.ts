import { expect, test } from 'vitest';
import { goDurationMs, goDurationText, parseGoDuration } from './go-duration.ts';

test.each([
  ['0', 0n],
  ['-1.5s', -1_500_000_000n],
  ['+.5us', 500n],
  ['1.m', 60_000_000_000n],
  ['1h1ns', 3_600_000_000_001n],
  ['', 'invalid duration ""'],
  ['.s', 'invalid duration ".s"'],
  ['1s.', 'invalid duration "1s."'],
  ['5', 'missing unit in duration "5"'],
  ['1d', 'unknown unit "d" in duration "1d"'],
])('%j is read as Go reads it', (text, expected) => {
  expect(parseGoDuration(text)).toBe(expected);
});

test.each(['0s', '56ms', '1.234s', '5m0s', '1m0.1s', '1h0m3.5s'])(
  'the duration %s is unchanged after parsing and formatting',
  (text) => {
    expect(goDurationText(goDurationMs(text)!)).toBe(text);
  },
);
