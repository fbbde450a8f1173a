import { expect, test } from 'vitest';
import { WriteThrottle } from './write-throttle.ts';

test('SS-549, SS-916: the first change is written at once, the next after its period', () => {
  const pace = new WriteThrottle((key) => (key === 'large' ? 200 : 50));
  expect(pace.waitMs('large', 1_000)).toBe(0);
  for (const key of ['large', 'small']) pace.written(key, 1_000);
  expect([pace.waitMs('large', 1_040), pace.waitMs('small', 1_040)]).toEqual([160, 10]);
  expect([pace.waitMs('large', 1_200), pace.waitMs('other', 1_040)]).toEqual([0, 0]);
  pace.forget('large');
  expect(pace.waitMs('large', 1_001)).toBe(0);
});

test('a clock that is set back does not delay a write', () => {
  const pace = new WriteThrottle(() => 50);
  pace.written('a', 1_000);
  expect(pace.waitMs('a', 500)).toBe(0);
});
