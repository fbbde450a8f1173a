import { expect, test } from 'vitest';
import { bytesText, durationText, largerSize } from './words.ts';

test('sizes are written in binary units', () => {
  expect([0, 1023, 1536, 150.4 * 2 ** 20].map(bytesText)).toEqual([
    '0 B',
    '1023 B',
    '1.5 Ki',
    '150 Mi',
  ]);
});

test('the suggested size is 1.5 times the current size, and at least 1Mi', () => {
  expect([1024, 64 * 2 ** 20, 2 ** 30].map(largerSize)).toEqual(['1Mi', '96Mi', '2Gi']);
});

test('durations have one unit, and are never negative', () => {
  expect([-5, 59_999, 60_000, 7_200_000].map(durationText)).toEqual([
    '0 s',
    '59 s',
    '1 min',
    '2 hours',
  ]);
});
