import { expect, test } from 'vitest';
import { rewrittenSnapshotHost, leftoverSnapshotIds } from './leftovers.ts';

const [OLD, DAMAGED, DONE, RUNNING] = ['01', '02', '20', '21'].map(
  (day) => `202612${day}T000000.000Z-shop.web`,
) as [string, string, string, string];
const snapshot = (id: string, backup: string, more = {}) => ({
  id,
  time: '',
  hostname: 'ordinal',
  tags: ['ordinal=1', `backup=${backup}`],
  ...more,
});

test('only restic snapshots that Ordinal created, and that no backup can need, are forgotten', () => {
  const all = [
    snapshot('of a killed run', OLD),
    snapshot('of another location', OLD, { tags: ['ordinal=2', `backup=${OLD}`] }),
    snapshot('of the user', OLD, { tags: null }),
    snapshot('of a damaged description', DAMAGED),
    snapshot('first pass', DONE),
    snapshot('last pass', DONE),
    snapshot('of a running backup', RUNNING),
    snapshot('its parent', DONE, { hostname: rewrittenSnapshotHost(RUNNING) }),
  ];
  const needed = new Map([
    [DAMAGED, undefined],
    [DONE, ['last pass']],
  ]);
  const nowMs = Date.parse('2026-12-22');
  const accounts = { tag: 'ordinal=1', needed, isWhole: true, nowMs };
  expect(leftoverSnapshotIds(all, accounts)).toEqual(['of a killed run', 'first pass']);
  expect(leftoverSnapshotIds(all, { ...accounts, isWhole: false })).toEqual(['first pass']);
});
