import { expect, test } from 'vitest';
import type { LockResult } from './kernel-lock.ts';
import {
  decodeOwner,
  encodeOwner,
  isRemoteOwner,
  judgeOwner,
  ownRecord,
  RECORD_BYTES,
  type OwnerRecord,
} from './owner-record.ts';

const here = ownRecord({ id: 'me', isLocked: true, device: 1 });
/** A process that has ended. */
const dead = { ...here.process, startTicks: here.process.startTicks - 1 };
const otherSpace = { ...here, pidNamespace: 'pid:[1]' };
const otherBoot = { ...otherSpace, process: { ...dead, bootId: 'other' } };

const cases: [string, OwnerRecord | undefined, LockResult, string][] = [
  ['nobody was ever here', undefined, 'locked', 'free'],
  ['the last one ended in good order', { application: 'ordinal' }, 'unknown', 'free'],
  ['one that we see runs', here, 'taken', 'here'],
  ['one that we see was killed', { ...here, process: dead }, 'locked', 'free'],
  ['the same without locks', { ...here, process: dead, isLocked: false }, 'unknown', 'free'],
  ['one that we see runs, without locks', { ...here, isLocked: false }, 'unknown', 'here'],
  ['one in another container runs', otherSpace, 'taken', 'elsewhere'],
  ['one in another container was killed', otherSpace, 'locked', 'free'],
  ['one that could not lock', { ...otherSpace, isLocked: false }, 'locked', 'unknown'],
  ['we can not lock', otherSpace, 'unknown', 'unknown'],
  ['another one has just locked it', { application: 'ordinal' }, 'taken', 'here'],
];

test.each(cases)(
  'judgeOwner() decides whether the data directory is in use: %s',
  (_name, owner, lock, verdict) => {
    for (const isLocalDisk of [true, false]) {
      expect(judgeOwner({ owner, lock, isLocalDisk, here })).toBe(verdict);
    }
  },
);

test('a directory whose owner record is from another boot counts as free on a local disk, but not on a shared disk', () => {
  const judge = (lock: LockResult, isLocalDisk: boolean) =>
    judgeOwner({ owner: otherBoot, lock, isLocalDisk, here });
  expect(judge('locked', true)).toBe('free');
  expect(judge('unknown', true)).toBe('free');
  expect(judge('locked', false)).toBe('unknown');
  expect(judge('unknown', false)).toBe('unknown');
  expect(judge('taken', false)).toBe('elsewhere');
});

test('on a shared disk, acquiring the lock through another mount does not prove that the directory is free', () => {
  const judge = (isLocalDisk: boolean) =>
    judgeOwner({ owner: { ...otherSpace, device: 2 }, lock: 'locked', isLocalDisk, here });
  expect(judge(false)).toBe('unknown');
  expect(judge(true)).toBe('free');
});

test('an owner record has a fixed size, and a partly written record is read as absent', () => {
  const bytes = encodeOwner(here);
  expect(bytes).toHaveLength(RECORD_BYTES);
  expect(encodeOwner({ application: 'ordinal' })).toHaveLength(RECORD_BYTES);
  expect(decodeOwner(bytes.toString())).toEqual(here);
  for (const text of ['', 'null', '[]', '{"application":"other"}', bytes.toString().slice(0, 90)]) {
    expect(decodeOwner(text)).toBeUndefined();
  }
});

test('an owner on another host or in another PID namespace counts as remote', () => {
  expect(isRemoteOwner(undefined)).toBe(false);
  expect(isRemoteOwner({ ...here, process: dead })).toBe(false);
  expect(isRemoteOwner(otherSpace)).toBe(true);
  expect(isRemoteOwner({ ...otherBoot, host: 'another' })).toBe(true);
  expect(isRemoteOwner(otherBoot)).toBe(false); // this machine, before its last start
});
