import { expect, test } from 'vitest';
import { staleBackups } from './backup-age.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import type { BackupInfo } from '../format/backup-format.ts';
import { expiredBackups, expiredReplacedData, lastBackupsWithData } from './retention.ts';

const on = (day: string, failure?: string): DescribedBackup => ({
  name: `2026${day}T020000.000Z-shop.db`,
  info: {} as BackupInfo,
  verifications: failure ? [{ scope: 'shop.db', time: '', failure }] : [],
});

test('each period keeps its last good backup, and the newest always stays', () => {
  const backups = [on('0930'), on('1001'), on('1031'), on('1101'), on('1102'), on('1103', 'bad')];
  const expired = expiredBackups(backups, { keepDaily: 1, keepMonthly: 2 });
  expect(expired).toEqual([on('0930'), on('1001'), on('1101')]);
});

test('a backup that has failed does not count as recent', () => {
  const limits = {
    nowMs: Date.parse('2026-11-03T12:00Z'),
    maxAgeMs: 26 * 3600_000,
    scopes: ['shop.db'],
  };
  expect(staleBackups([on('1102'), on('1103')], limits)).toEqual([]);
  expect(staleBackups([on('1102'), on('1103', 'bad')], limits)).toHaveLength(1);
});

test('a pre-restore backup expires after seven days, and only if its cluster has a later good backup', () => {
  const here = { system: 'here' };
  const at = (day: string, more = {}) => ({
    name: `202603${day}T000000Z-shop.db`,
    info: { format: 4, created: '', ordinal: '', identity: here, ...more },
  });
  const previous = { replacedBy: 'earlier', isKept: false };
  const expired = (
    old: object,
    later = at('09'),
    { nowMs = Date.UTC(2026, 2, 9, 1), policy = {} } = {},
  ) =>
    expiredReplacedData([at('02', old), later], { newest: later.name, here, policy, nowMs }).length;
  expect(expired({ previous })).toBe(1);
  expect(expired({ previous }, at('08'), { nowMs: Date.UTC(2026, 2, 8, 23) })).toBe(0);
  expect(expired({ previous }, at('09'), { policy: { keepWithin: 30 * 86_400_000 } })).toBe(0);
  expect(expired({ previous }, at('01'))).toBe(0);
  expect(expired({ previous }, at('09', { leftOut: [{ what: 'data', reason: '' }] }))).toBe(0);
  expect(expired({ previous, identity: { system: 'there' } })).toBe(0);
  expect(expired({ previous: { ...previous, isKept: true } })).toBe(0);
});

test("repeated partial backups expire normally, but the last backup with the missing PVC's data is kept", () => {
  const of = (day: string, info: object) => ({
    name: `2026${day}T020000.000Z-all`,
    info: info as BackupInfo,
  });
  const stored = of('0920', { volumes: [{ claim: 'shop/data', measure: {} }] });
  const partial = {
    leftOut: [{ what: 'data of PVC shop/data' }],
    claimsWithoutData: ['shop/data'],
    volumes: [{ claim: 'shop/data' }],
  };
  const later = ['1001', '1031', '1101'].map((day) => of(day, partial));
  expect(expiredBackups([stored, ...later], { keepMonthly: 2 })).toEqual([later[0]]);
  expect([...lastBackupsWithData([stored, ...later])]).toEqual([[stored, 'shop/data']]);
});

test('--keep-within counts from the second-newest backup, unless the newest is close to it', () => {
  const earlier = [on('0101'), on('0102'), on('0103')];
  const policy = { keepWithin: 86_400_000 };
  expect(expiredBackups([...earlier, on('1231')], policy)).toEqual([on('0101')]);
  const close = { ...on('0103'), name: on('0103').name.replace('T0200', 'T0201') };
  expect(expiredBackups([...earlier, close], policy)).toEqual([on('0101'), on('0102')]);
});
