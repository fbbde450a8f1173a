import { expect, it } from 'vitest';
import type { DescribedBackup } from '../format/backup-description.ts';
import { staleBackups, unverifiedBackups } from './backup-age.ts';

const HOUR_MS = 3600 * 1000;
const info = { format: 1, created: '', ordinal: '' };
const old = { name: '20261219T020000.000Z-shop.db', info };
const recent = { name: '20261221T020000.000Z-shop.db', info };

const stale = (...backups: DescribedBackup[]) =>
  staleBackups(backups, {
    nowMs: Date.parse('2026-12-21T12:00:00Z'),
    maxAgeMs: 26 * HOUR_MS,
    scopes: ['shop.db'],
  });

it('a recent backup of the set, or of a release that contains it, passes the age check', () => {
  expect(stale(old, recent)).toEqual([]);
  const name = '20261221T020000.000Z-shop.release.shop';
  expect(stale(old, { name, info: { ...info, covers: ['shop.db'] } })).toEqual([]);
  expect(stale({ name, info })).toEqual(['shop.db has no good backup']);
});

it.for<[string, Partial<DescribedBackup>]>([
  ['damaged', { info: undefined }],
  ['partial', { info: { ...info, leftOut: [{ what: 'a PVC', reason: 'lost' }] } }],
  ['replaced', { info: { ...info, previous: { replacedBy: old.name, isKept: true } } }],
  ['failed', { verifications: [{ scope: 'shop.db', time: '', failure: 'no rows' }] }],
])('a %s backup does not count for the age check', ([, fault]) => {
  expect(stale(old, { ...recent, ...fault })).toEqual([
    'the last good backup of shop.db is 2d10h old',
  ]);
});

it('with --verified, an old verified backup is reported even if a newer unverified one exists', () => {
  const passed = { ...old, verifications: [{ scope: 'shop.db', time: '' }] };
  const limit = { nowMs: Date.parse('2026-12-21T12:00:00Z'), maxAgeMs: 26 * HOUR_MS };
  expect(unverifiedBackups([passed, recent], { ...limit, scopes: ['shop.db'] })).toEqual([
    'the last verified backup of shop.db is 2d10h old',
  ]);
});
