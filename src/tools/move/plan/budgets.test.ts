import { expect, test } from 'vitest';
import type { PodDisruptionBudget } from '../../../core/api/generated/types.ts';
import type { OverriddenFields } from '../../../core/api/ordinal/move-record.ts';
import { PLACED_AS_MEMBER_LABEL } from '../../../core/volume-copy/plan/placement.ts';
import { budgetCountsFor, drainBudgetNameOf } from './budgets.ts';
import { budget, pod, setWith } from './views.fixture.ts';

const set = setWith({});

/** Member 1 is not ready, and member 2 has no pod. */
function countsWith(budgets: PodDisruptionBudget[], own: OverriddenFields = {}) {
  const counted = {
    set,
    record: { own: { replicas: 3, ...own } },
    pods: [pod(0), pod(1, false)],
    budgets,
  };
  return budgetCountsFor(counted, { app: 'web' });
}

test('without a PDB, one member moves at a time', () => {
  expect(countsWith([])).toMatchObject([{ needed: 2, ready: 1, most: 3 }]);
});

test('a member without a pod counts as unavailable', () => {
  expect(countsWith([budget({ maxUnavailable: 1 })])).toEqual([
    { rule: 'PodDisruptionBudget budget', needed: 2, ready: 1, most: 3 },
  ]);
});

test('a helper pod with the labels of a member does not raise what a PDB needs', () => {
  const labels = { app: 'web', [PLACED_AS_MEMBER_LABEL]: 'true' };
  const pods = [pod(0), pod(1), { ...pod(1, false), metadata: { name: 'helper', labels } }];
  const budgets = [budget({ maxUnavailable: 1 })];
  const counted = { set, record: { own: { replicas: 2 } }, pods, budgets };
  expect(budgetCountsFor(counted, { app: 'web' })).toMatchObject([{ needed: 1, ready: 2 }]);
});

test("a move respects the set's quorum and the users' PDBs, but not the PDB that it creates itself", () => {
  const budgets = [
    budget({ minAvailable: '100%' }),
    budget({ maxUnavailable: 0 }, drainBudgetNameOf(set)),
  ];
  expect(countsWith(budgets, { minAvailable: 1 }).map(({ needed }) => needed)).toEqual([1, 3]);
});
