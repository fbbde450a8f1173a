import { describe, expect, test } from 'vitest';
import type { DescribedBackup } from '../format/backup-description.ts';
import type { BackupInfo } from '../format/backup-format.ts';
import { staleBackups } from './backup-age.ts';
import {
  expiredBackups,
  expiredDataOfCopy,
  expiredReplacedData,
  hasRules,
  lastBackupsWithData,
  type RetentionPolicy,
} from './retention.ts';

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

const DAY_MS = 86_400_000;
const PARTIAL = { leftOut: [{ what: 'secrets of shop', reason: 'forbidden' }] };
const withInfo = (backup: DescribedBackup, info: object) => ({
  ...backup,
  info: info as BackupInfo,
});
const at = (time: string) => ({ ...on(''), name: `${time}.000Z-shop.db` });

/** The months and days of the backups that stay. */
function keptDays(backups: readonly DescribedBackup[], policy: RetentionPolicy) {
  const expired = expiredBackups(backups, policy);
  return backups.filter((backup) => !expired.includes(backup)).map(({ name }) => name.slice(4, 8));
}

test('any --keep option turns retention on, and without one it is off', () => {
  for (const rule of ['keep', 'keepWithin', 'keepDaily', 'keepWeekly', 'keepMonthly'])
    expect(hasRules({ [rule]: 1 })).toBe(true);
  expect(hasRules({})).toBe(false);
});

test('--keep keeps the newest backups, and as many that have not failed their verification', () => {
  const backups = [on('1101'), on('1102'), on('1103', 'bad'), on('1104'), on('1105', 'bad')];
  expect(keptDays(backups, { keep: 2 })).toEqual(['1102', '1104', '1105']);
});

test('days begin at midnight UTC, weeks on Monday, and months differ from year to year', () => {
  const days = ['20261101T000000', '20261101T235959', '20261102T000000', '20261102T120000'].map(at);
  expect(expiredBackups(days, { keepDaily: 3 })).toEqual([days[0], days[2]]);
  // 1 and 8 November 2026 are Sundays.
  const weeks = ['1025', '1031', '1101', '1102', '1108', '1109'].map((day) => on(day));
  expect(keptDays(weeks, { keepWeekly: 3 })).toEqual(['1101', '1108', '1109']);
  const months = ['201402', '202501', '202512', '202601', '202612'].map((one) =>
    at(`${one}15T020000`),
  );
  expect(expiredBackups(months, { keepMonthly: 5 })).toEqual([]);
});

test('a period keeps its last complete backup too, and a damaged or failed one stands for none', () => {
  const damaged = { ...on('1030'), info: undefined };
  const october = [
    on('1001'),
    on('1002'),
    withInfo(on('1003'), PARTIAL),
    damaged,
    on('1031', 'bad'),
  ];
  expect(keptDays([...october, on('1101')], { keepMonthly: 2 })).toEqual(['1002', '1003', '1101']);
});

test('--keep-within trusts a newest backup that follows within ten minutes', () => {
  const expiredAfter = (time: string) =>
    expiredBackups([on('0102'), on('0103'), at(`20260103T${time}`)], { keepWithin: DAY_MS });
  expect(['021000', '021001'].map(expiredAfter)).toEqual([[on('0102')], []]);
});

describe('the last backups with the data of a PVC', () => {
  const DATA = { claim: 'shop/data', measure: {} };
  const LOG = { claim: 'shop/log', measure: {} };
  const leftOut = [{ what: 'data of PVC shop/data' }];
  const complete = ['1101', '1102'].map((day) => withInfo(on(day), { volumes: [DATA, LOG] }));
  const torn = ['1103', '1104'].map((day) => withInfo(on(day), { volumes: [DATA, LOG], leftOut }));

  test('are the last one with any of it, and the last one with all of it', () => {
    const lacking = withInfo(on('1105'), { volumes: [LOG], leftOut });
    expect([...lastBackupsWithData([on('1031'), ...complete, ...torn, lacking])]).toEqual([
      [torn[1], 'shop/data'],
      [complete[1], 'shop/data'],
    ]);
    expect([...lastBackupsWithData([...torn, lacking])]).toEqual([[torn[1], 'shop/data']]);
  });

  test('need no protection if the newest backup is complete', () => {
    expect(lastBackupsWithData([...torn, ...complete]).size).toBe(0);
  });
});

describe('data that a restore has replaced on 1 November', () => {
  const identity = { system: 'here' };
  const previous = { replacedBy: 'earlier', isKept: false };
  const WEEK_LATER_MS = Date.UTC(2026, 10, 8, 2);
  const of = (day: string, scope: string, info: object = {}) => ({
    name: on(day).name.replace('shop.db', scope),
    info: { identity, ...info } as BackupInfo,
  });
  const replaced = of('1101', 'shop.db', { previous });
  const expired = (all: DescribedBackup[], moment: object = {}) =>
    expiredReplacedData(all, {
      newest: all.at(-1)!.name,
      here: identity,
      policy: {},
      nowMs: WEEK_LATER_MS + 1,
      ...moment,
    });

  test('stays for seven whole days, and until a backup has followed it', () => {
    const all = [of('1030', 'shop.db'), replaced, of('1102', 'shop.db')];
    expect(expired(all)).toEqual([replaced]);
    expect(expired(all, { nowMs: WEEK_LATER_MS })).toEqual([]);
    expect(expired(all, { newest: all[0]!.name })).toEqual([]);
    expect(expired(all, { newest: on('1103').name })).toEqual([]);
    expect(expired([replaced, of('1102', 'shop.web')])).toEqual([]);
  });

  test('stays while the later backup shows a loss that nobody has settled', () => {
    const before = of('1030', 'shop.db');
    const breaks = [{ before: before.name, group: 'shop/data', scopes: [], state: 'total' }];
    expect(expired([before, replaced, of('1102', 'shop.db', { volumes: [], breaks })])).toEqual([]);
  });

  test('expires, if it is of one PVC, after a backup of an application that uses this PVC', () => {
    const ofClaim = of('1101', 'shop.pvc.share', { previous });
    const after = (...volumes: object[]) => expired([ofClaim, of('1102', 'shop.db', { volumes })]);
    const other = { claim: 'shop/data', scopes: ['shop.db'] };
    expect(after(other)).toEqual([]);
    expect(after(other, { claim: 'shop/share', scopes: ['shop.web', 'shop.db'] })).toEqual([
      ofClaim,
    ]);
  });

  test('stays for --keep-within, which later backups and refreshes of a copy do not shorten', () => {
    const policy = { keepWithin: 2 * DAY_MS };
    const ofCopy = of('1105', 'shop.db', { previous: { ...previous, isOfCopy: true } });
    const nightly = (...days: string[]) => days.map((day) => of(day, 'shop.db'));
    const newest = on('1106').name;
    const moment = { policy, newest };
    expect(expired([replaced, ...nightly('1104', '1106')], moment)).toEqual([replaced]);
    expect(expired([replaced, ...nightly('1102', '1106', '1107')], moment)).toEqual([]);
    expect(expired([replaced, ...nightly('1102'), ofCopy, ...nightly('1106')], moment)).toEqual([]);
  });

  test("is deleted by a refresh only if it is a copy's, a week old and not kept on request", () => {
    const ofCopy = (isKept: boolean) =>
      of('1101', 'shop.db', { previous: { ...previous, isOfCopy: true, isKept } });
    const all = [of('1030', 'shop.db'), replaced, ofCopy(true), ofCopy(false)];
    expect(expiredDataOfCopy(all, WEEK_LATER_MS + 1)).toEqual([ofCopy(false)]);
    expect(expiredDataOfCopy(all, WEEK_LATER_MS)).toEqual([]);
  });
});
