import { expect, test } from 'vitest';
import {
  breakageAnnotation,
  breakagesOf,
  withoutBreakage,
} from '../../../core/api/ordinal/breakage.ts';
import { nextFaultAnnotation, planFault } from './plan-fault.ts';

const NOW_MS = Date.parse('2030-01-01T00:00:00Z');
const EARLIER = '2029-01-01T00:00:00.000000Z';
const podWith = (value?: string) => ({
  metadata: {
    name: 'web-0',
    annotations: value === undefined ? {} : { [breakageAnnotation('freeze')]: value },
  },
});
const plan = (value?: string) => planFault(podWith(value), 'freeze', NOW_MS);

test.each([
  ['asked', NOW_MS],
  ['please', NOW_MS],
  [EARLIER, Date.parse(EARLIER)],
  ['mending', undefined],
  ['refused: no', undefined],
  [undefined, undefined],
])('the fault annotation "%s" is parsed to the fault start time %s', (value, sinceMs) => {
  expect(plan(value).sinceMs).toBe(sinceMs);
});

test('no fault is planned for an object that no longer exists', () => {
  expect(planFault(undefined, 'cut', NOW_MS).sinceMs).toBeUndefined();
});

test.each([
  ['asked', { isBroken: true }, '2030-01-01T00:00:00.000000Z'],
  ['asked', { isBroken: false, failure: 'no way' }, 'refused: no way'],
  ['asked', { isBroken: false }, 'refused: none of its containers is running'],
  [EARLIER, { isBroken: true }, undefined],
  [EARLIER, { isBroken: false }, null],
  ['mending', { isBroken: false }, null],
  ['refused: no', { isBroken: false }, undefined],
  [undefined, { isBroken: false }, undefined],
])(
  'the fault annotation "%s", after the outcome %j, is updated to %s (null removes it, undefined keeps it)',
  (value, outcome, after) => {
    expect(nextFaultAnnotation(plan(value), outcome)).toBe(after);
  },
);

test('withoutBreakage() removes fault annotations, and breakagesOf() lists only active faults', () => {
  const { annotations } = podWith(EARLIER).metadata;
  expect(withoutBreakage({ ...annotations, other: 'stays' })).toEqual({ other: 'stays' });
  expect(breakagesOf(podWith(EARLIER))).toEqual([
    { breakage: 'freeze', phase: 'broken', since: EARLIER },
  ]);
  expect(breakagesOf(podWith('refused: no'))).toEqual([]);
});
