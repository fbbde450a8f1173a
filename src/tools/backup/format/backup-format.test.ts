import { expect, test } from 'vitest';
import { isBackupName, nextBackupName } from './backup-format.ts';

test('a backup is named after its time, and after all others whose clocks were a little ahead', () => {
  const others = ['20261221T020000Z-all', '20261221T023000.007Z-shop.web'];
  const name = (created: string, set?: string) => nextBackupName(created, set, others);
  expect(name('2026-12-21T03:00:00.000Z', 'shop/web')).toBe('20261221T030000.000Z-shop.web');
  const late = name('2026-12-21T02:25:00.000Z');
  expect(late).toBe('20261221T023000.008Z-all');
  expect([isBackupName(late), [late, ...others].toSorted().at(-1)]).toEqual([true, late]);
  expect(nextBackupName('2026-12-21T01:00:00.000Z', undefined, [])).toBe(
    '20261221T010000.000Z-all',
  );
});

test('a backup with a time in the future does not change later names', () => {
  const name = nextBackupName('2026-12-21T01:00:00.000Z', undefined, ['20271221T020000Z-all']);
  expect(name).toBe('20261221T010000.000Z-all');
});
