import { expect, test } from 'vitest';
import { restoredMarks } from '../../../core/api/ordinal/restore-marks.ts';
import { hasEnded } from './restore-progress.ts';

const BACKUP = '20261221T020000.000Z-shop.db';
const HOUR_MS = 3600 * 1000;
const claimOf = (name: string, backup: string) => {
  const {
    'ordinal.dev/incomplete': _,
    'ordinal.dev/kept-uid': __,
    ...marks
  } = restoredMarks(backup, name);
  const metadata = { namespace: 'shop', name, uid: name, annotations: marks };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata } as const;
};

test.for<[string, object, number, string[], boolean]>([
  ['a command may still be running', {}, 23, [], false],
  ['a killed command has left nothing for a day', {}, 25, [], true],
  ['an interrupted restore in place has left nothing', { isInterrupted: true }, 0, [], true],
  ['a copy was just interrupted', { isInterrupted: true, isCreating: true }, 23, [], false],
  ['a copy has had one of two PVCs for weeks', { isCreating: true }, 999, [BACKUP], false],
  ['a copy has all its PVCs', { isCreating: true }, 25, [BACKUP, BACKUP], true],
  ['the only PVC is from another backup', { isCreating: true }, 25, ['other'], true],
])('whether a restore has ended if %s', ([, more, hours, sources, isEnded]) => {
  const since = new Date(0).toISOString();
  const hold = { cluster: {}, claims: ['shop/data-0', 'shop/data-1'], since, ...more };
  const view = { pods: [], claims: sources.map((source, at) => claimOf(`data-${at}`, source)) };
  expect(hasEnded(BACKUP, hold, { view, nowMs: hours * HOUR_MS })).toBe(isEnded);
});
