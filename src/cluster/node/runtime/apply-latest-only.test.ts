// The last value wins, however long each takes.
import { expect, test } from 'vitest';
import { applyLatestOnly } from './apply-latest-only.ts';

test('applyLatestOnly() applies values one at a time, and skips superseded ones', async () => {
  const log: string[] = [];
  const ends: (() => void)[] = [];
  const set = applyLatestOnly((value: number) => {
    log.push(`begin ${value}`);
    return new Promise<void>((resolve) => ends.push(resolve)).then(
      () => void log.push(`end ${value}`),
    );
  });
  for (const value of [1, 2, 3]) set(value);
  expect(log).toEqual(['begin 1']);
  ends.shift()?.();
  await expect.poll(() => ends.length).toBe(1);
  ends.shift()?.();
  await expect.poll(() => log.length).toBe(4);
  set(4);
  expect(log).toEqual(['begin 1', 'end 1', 'begin 3', 'end 3', 'begin 4']);
});
