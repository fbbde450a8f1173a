import { expect, test } from 'vitest';
import type { AnySet, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import { buildSet } from '../plan/testing/set-builder.ts';
import { StatusThrottle } from './status-throttle.ts';

function paceOf(sets: number): StatusThrottle {
  const pace = new StatusThrottle(100);
  for (let set = 0; set < sets; set++) pace.written(`set-${set}`, 0);
  return pace;
}

test('SS-549: the interval between status writes grows with the number of busy sets, up to tenfold', () => {
  const waits = [1, 4, 5, 20, 40, 1_000].map((sets) => paceOf(sets).waitMs('set-0', 0));
  expect(waits).toEqual([100, 100, 200, 500, 1_000, 1_000]);
  expect(paceOf(1_000).waitMs('another', 0)).toBe(0);
});

test('SS-549: idle and deleted sets do not lengthen the interval between status writes', () => {
  const rested = paceOf(100);
  rested.written('set-0', 2_000);
  expect(rested.waitMs('set-0', 2_000)).toBe(100);
  const gone = paceOf(5);
  gone.forget('set-4');
  expect(gone.waitMs('set-0', 0)).toBe(100);
});

function updating(done: number, reason = 'Updating'): AnySetStatus {
  const lastUpdateTime = `2026-01-01T00:00:0${done}Z`;
  const progressing = { type: 'Progressing', status: 'True', reason, lastUpdateTime };
  const counts = { replicas: 3, updatedReplicas: done, updatedAvailableReplicas: done };
  return { ...counts, conditions: [{ ...progressing, message: `waiting for pod ${done}` }] };
}

test('SS-549: rollout progress is delayed only while many sets are busy, and new reasons or member records never are', () => {
  const set: AnySet = { ...buildSet({}), status: updating(1) };
  expect([4, 5].map((sets) => paceOf(sets).mayWait(set, updating(2)))).toEqual([false, true]);
  const urgent: AnySetStatus[] = [
    updating(2, 'Complete'),
    { ...updating(2), startedMembers: '0-2' },
    { ...updating(2), rollout: { revision: 'b', updated: '1-2' } },
  ];
  expect(urgent.filter((status) => paceOf(100).mayWait(set, status))).toEqual([]);
});
