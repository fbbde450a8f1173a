// Each reason for which retention keeps a backup that `--keep 1` would delete.
import { expect, test } from 'vitest';
import type { DescribedBackup } from '../format/backup-description.ts';
import { planRemoval } from './plan-removal.ts';
import { expiredBackups } from './retention.ts';

const here = { system: 'cluster' };
const nameOf = (day: number) => `202612${day}T020000.000Z-shop.db`;
const backupOf = (day: number, more: object = {}): DescribedBackup => ({
  name: nameOf(day),
  info: { format: 1, created: '', ordinal: '', identity: here, ...more },
});
const PARTIAL = { leftOut: [{ what: 'secrets of shop', reason: 'forbidden' }] };

/** The days of the backups that are deleted after the one of the 20th. */
async function deleted(related: readonly DescribedBackup[], damaged: readonly number[] = []) {
  const { name, info } = related.find((one) => one.name === nameOf(20))!;
  const isIntact = async (backup: string) => !damaged.map(nameOf).includes(backup);
  const { removable } = await planRemoval(
    { name, info: info!, here, policy: { keep: 1 } },
    { related, nowMs: Date.UTC(2026, 11, 22), isIntact },
  );
  return removable.map((one) => Number(one.name.slice(6, 8)));
}

test('the last good and intact backup stays if the new one is partial', async () => {
  const all = [backupOf(17), backupOf(18), backupOf(19), backupOf(20, PARTIAL)];
  expect([await deleted(all), await deleted(all, [19])]).toEqual([
    [17, 18],
    [17, 19],
  ]);
});

test('the last verified backup stays', async () => {
  const verifications = [{ scope: 'shop.db', time: '' }];
  const verified = [17, 18].map((day) => ({ ...backupOf(day), verifications }));
  expect(await deleted([...verified, backupOf(19), backupOf(20)])).toEqual([17, 19]);
});

test('a backup is kept if it was restored after the newest backup was taken', async () => {
  const replaced = backupOf(21, { previous: { replacedBy: nameOf(18), isKept: false } });
  expect(await deleted([backupOf(18), backupOf(19), backupOf(20), replaced])).toEqual([19]);
});

test("a PVC's pre-restore backup expires only after a later good backup that includes this PVC", async () => {
  const previous = { replacedBy: nameOf(10), isKept: false };
  const replaced = { ...backupOf(11, { previous }), name: nameOf(11).replace('db', 'pvc.share') };
  const volumes = [{ claim: 'shop/share', group: 'shop/share', scopes: ['shop.db'], ids: [] }];
  expect(await deleted([replaced, backupOf(20)])).toEqual([]);
  expect(await deleted([replaced, backupOf(20, { volumes })])).toEqual([11]);
});

test('backups that have failed their verification do not count for --keep', () => {
  const verifications = [{ scope: 'shop.db', time: '', failure: 'no rows' }];
  const failed = [19, 20].map((day) => ({ ...backupOf(day), verifications }));
  const all = [backupOf(16), backupOf(17), backupOf(18), ...failed];
  expect(expiredBackups(all, { keep: 2 })).toEqual([all[0]]);
});

test('a backup from the future expires no others', async () => {
  const related = [backupOf(19), backupOf(20), backupOf(31)];
  const { removable } = await planRemoval(
    { name: nameOf(31), info: related[2]!.info!, here, policy: { keep: 1 } },
    { related, nowMs: Date.UTC(2026, 11, 22), isIntact: async () => true },
  );
  expect(removable).toEqual([]);
});
