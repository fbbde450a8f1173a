import { expect, test } from 'vitest';
import { durationText } from './explanation-text.ts';

test.each([
  [0, '0s'],
  [45_900, '45s'],
  [160_000, '2m40s'],
  [12 * 60_000 + 5000, '12m'],
  [3 * 3_600_000 + 5 * 60_000, '3h5m'],
  [50 * 3_600_000, '2d2h'],
  [30 * 86_400_000, '30d'],
])('%d ms is formatted as %s', (ms, text) => {
  expect(durationText(ms)).toBe(text);
});
