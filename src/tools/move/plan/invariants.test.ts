import { expect, test } from 'vitest';
import type { Pod } from '../../../core/api/generated/types.ts';
import { assertStepKeepsData } from './invariants.ts';
import { specForRunning } from './shape.ts';
import type { MoveStep, MoveView } from './view.ts';
import { pod, setWith, sideOf } from './views.fixture.ts';

const running = (ordinals: number[]) => specForRunning('StatefulSet', { replicas: 3 }, ordinals);

/** Member 2 is between the clusters: neither set asks for it. */
function check(step: MoveStep, { home = [], away = [] }: { home?: Pod[]; away?: Pod[] } = {}) {
  const view = {
    home: sideOf(setWith(running([0, 1])), { pods: home }),
    away: sideOf(setWith(running([])), { pods: away }),
  } as MoveView;
  return () => assertStepKeepsData(view, step);
}

const transfer = { from: 'home', ordinals: [2] } as const;

test('a member starts at the target only when the source has no pod for it and would not create one', () => {
  const start = (ordinals: number[]): MoveStep => ({
    type: 'shape',
    side: 'away',
    shape: running(ordinals),
  });
  expect(check(start([2]))).not.toThrow();
  expect(check(start([2]), { home: [pod(2)] })).toThrow('member 2 runs in one cluster only');
  expect(check(start([1, 2]))).toThrow('member 1 runs in one cluster only');
});

test('the invariant rejects a step that would let a set delete its PVCs during a move', () => {
  expect(check({ type: 'shape', side: 'home', shape: { replicas: 1 } })).toThrow('are retained');
});

test('the final copy needs the source pod stopped, and every copy needs the target to have no pod', () => {
  const copy = (isLast: boolean): MoveStep => ({ type: 'copy', transfer, isLast });
  expect(check(copy(false), { home: [pod(2)] })).not.toThrow();
  expect(check(copy(true), { home: [pod(2)] })).toThrow('has stopped at the source');
  expect(check(copy(false), { away: [pod(2)] })).toThrow('has no pod at the target');
});
