// A set with `minAvailable` whose members another PodDisruptionBudget selects.
import { expect, it } from 'vitest';
import type { PodDisruptionBudget } from '../../../../core/api/generated/types.ts';
import {
  actionsOf,
  buildOrdinalSet,
  planForPods,
  members,
  parallel,
} from '../testing/rules-test-kit.ts';
import type { PodCondition } from '../testing/set-builder.ts';
import { BUDGET_SET_ANNOTATION, otherBudgets, reportOnBudgets } from './other-budgets.ts';

const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 3 } };
const set = buildOrdinalSet({ ...parallel, minAvailable: 'Majority', updateStrategy });
const READY: PodCondition[] = ['ready', 'ready', 'ready'];

function budgetOf(spec: object, status: object = {}, name = 'of-chart'): PodDisruptionBudget {
  const counts = { currentHealthy: 3, desiredHealthy: 2, expectedPods: 3, disruptionsAllowed: 1 };
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name, generation: 1 },
    spec: { selector: { matchLabels: { app: 'web' } }, ...spec },
    status: { observedGeneration: 1, ...counts, ...status },
  };
}

/** How each old member is taken down. */
function updates(budgets: PodDisruptionBudget[], states = READY): string[] {
  const pods = members(set, states, 'web-old');
  return actionsOf(planForPods(set, pods, { budgets })).flatMap((action) =>
    action.type === 'delete-pod' ? `${action.evicts ? 'evict' : 'delete'} ${action.name}` : [],
  );
}

it('OS-333: the set creates no PDB if another PDB selects its members, even before they exist', () => {
  const ofOthers = budgetOf({ selector: { matchLabels: { app: 'api' } } });
  for (const pods of [[], members(set, READY)]) {
    expect(planForPods(set, pods, { budgets: [budgetOf({})] }).minAvailable).toBeUndefined();
    expect(planForPods(set, pods, { budgets: [ofOthers] }).minAvailable).toBe(2);
  }
});

it('OS-333: a rollout keeps the quorum, whatever a third-party PDB allows', () => {
  const weak = budgetOf({ maxUnavailable: 3 }, { disruptionsAllowed: 3 });
  expect(updates([weak])).toEqual(['evict web-2']);
  expect(updates([weak], ['ready', 'ready', 'terminating'])).toEqual([]);
});

it('OS-333: a rollout waits for an eviction that the PDB has granted but that no pod shows yet', () => {
  const disruptedPods = { 'web-0': '2026-01-01T00:00:00Z' };
  expect(updates([budgetOf({}, { disruptionsAllowed: 0, disruptedPods })])).toEqual([]);
  expect(updates([budgetOf({}, { disruptionsAllowed: 0, currentHealthy: 2 })])).toEqual([]);
});

it('OS-333: a rollout deletes the pod directly if third-party PDBs would never allow its eviction', () => {
  expect(updates([budgetOf({ maxUnavailable: 0 }, { disruptionsAllowed: 0 })])).toEqual([
    'delete web-2',
  ]);
  expect(updates([budgetOf({}), budgetOf({}, {}, 'second')])).toEqual(['delete web-2']);
});

it.each([
  [
    [budgetOf({ maxUnavailable: 1 })],
    'ProtectsQuorum',
    'of-chart selects its members; it keeps 2 of 3',
  ],
  [
    [budgetOf({ minAvailable: '33%' })],
    'ProtectsLess',
    'it keeps 1 of 3 ready, but minAvailable (Majority) requires 2',
  ],
  [
    [budgetOf({ selector: { matchLabels: { 'statefulset.kubernetes.io/pod-name': 'web-0' } } })],
    'ProtectsLess',
    'some of its members',
  ],
  [[budgetOf({}), budgetOf({}, {}, 'second')], 'BudgetsOverlap', 'of-chart and second'],
])(
  'OS-333: the condition about third-party PDBs has the expected reason and message (case %#)',
  (budgets, reason, text) => {
    const report = reportOnBudgets({ set, pods: members(set, READY), budgets });
    expect(report?.reason).toBe(reason);
    expect(report?.message).toContain(text);
  },
);

it('OS-333: of two sets with the same selector, only the second by name gives up its PDB', () => {
  const madeFor = (name: string) => {
    const budget = budgetOf({}, {}, name);
    return { ...budget, metadata: { name, annotations: { [BUDGET_SET_ANNOTATION]: name } } };
  };
  const budgets = ['a', 'web', 'z'].map(madeFor);
  expect(otherBudgets({ set, pods: [], budgets })).toEqual(budgets.slice(0, 1));
});
