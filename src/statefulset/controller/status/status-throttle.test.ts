import { expect, test } from 'vitest';
import type { AnySet, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import { buildSet } from '../plan/testing/set-builder.ts';
import { StatusThrottle } from './status-throttle.ts';

function paceOf(sets: number): StatusThrottle {
  const pace = new StatusThrottle(100);
  for (let set = 0; set < sets; set++) pace.written(`set-${set}`, 0);
  return pace;
}

/** When a set that keeps asking may write again. */
function nextWriteMs(pace: StatusThrottle, fromMs = 0): number {
  let nowMs = fromMs;
  while (pace.waitMs('set-0', nowMs) > 0) nowMs += pace.waitMs('set-0', nowMs);
  return nowMs - fromMs;
}

test('SS-549: the interval between status writes grows with the number of busy sets, up to sixtyfold', () => {
  const waits = [1, 4, 5, 20, 100, 1_000].map((sets) => nextWriteMs(paceOf(sets)));
  expect(waits).toEqual([100, 100, 300, 1_000, 5_000, 6_000]);
  expect(paceOf(1_000).waitMs('another', 0)).toBe(0);
});

test('SS-549: settled, idle and deleted sets do not lengthen the interval between status writes', () => {
  const settled = paceOf(100);
  for (let set = 1; set < 100; set++) settled.settled(`set-${set}`);
  expect(nextWriteMs(settled)).toBe(2_000);
  settled.written('set-0', 2_000);
  expect(nextWriteMs(settled, 2_000)).toBe(100);
  const idle = paceOf(100);
  idle.written('set-0', 12_000);
  expect(nextWriteMs(idle, 12_000)).toBe(100);
  const gone = paceOf(5);
  gone.forget('set-4');
  expect(nextWriteMs(gone)).toBe(100);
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
