import { expect, it } from 'vitest';
import type { DescribedBackup } from '../format/backup-description.ts';
import type { ClusterIdentity } from '../format/backup-format.ts';
import { lastBackup } from './last-backup.ts';

const backupOf = (day: number, identity: ClusterIdentity): DescribedBackup => ({
  name: `202612${day}T020000.000Z-shop.db`,
  info: { format: 1, created: '', ordinal: '', cluster: 'any', identity },
});
/** The namespace is gone. */
const here = { system: 'cluster', authority: 'ca' };
const byHand = backupOf(20, { ...here, namespace: 'shop' });

it('lastBackup() picks the newer backup, even if it was taken by an account limited to one namespace', () => {
  const nightly = backupOf(21, { namespace: 'shop', authority: 'ca' });
  expect(lastBackup([byHand, nightly], { here })).toEqual({ name: nightly.name, warnings: [] });
  const elsewhere = { system: 'new cluster', authority: 'new ca' };
  expect(lastBackup([byHand, nightly], { here: elsewhere })?.name).toBe(nightly.name);
});

it.for([19, 21])(
  "lastBackup() prefers this cluster's backup, and warns of another cluster's backup from day %i",
  (day) => {
    const foreign = backupOf(day, { system: 'other' });
    const all = day < 20 ? [foreign, byHand] : [byHand, foreign];
    expect(lastBackup(all, { here })).toEqual({
      name: byHand.name,
      warnings: [expect.stringContaining(foreign.name)],
    });
  },
);

it('lastBackup() refuses to choose if a newer backup may be from this cluster', () => {
  const nightly = backupOf(21, { account: 'unknown' });
  expect(() => lastBackup([byHand, nightly], { here })).toThrow(`${nightly.name} is newer`);
});

it('lastBackup() skips a backup that has failed its verification, and reports that', () => {
  const verifications = [{ scope: 'shop.db', time: 'noon', failure: 'no rows' }];
  const failed = { ...backupOf(21, here), verifications };
  expect(lastBackup([byHand, failed], { here })).toEqual({
    name: byHand.name,
    warnings: [expect.stringContaining('failed its verification at noon: no rows')],
  });
  expect(lastBackup([byHand, failed], { here, allowFailed: true })?.name).toBe(failed.name);
  expect(() => lastBackup([failed], { here })).toThrow('no backup is usable');
});
