import { expect, test } from 'vitest';
import { bytesText, largerSize } from './words.ts';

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
