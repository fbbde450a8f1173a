import { expect, test } from 'vitest';
import { linesOf, object, set, workload } from '../manifests.fixture.ts';

const found = linesOf('budgets-overlap');

const budget = (name: string, limit: object, app = 'db') =>
  object('policy/v1 PodDisruptionBudget', name, {
    spec: { selector: { matchLabels: { app } }, ...limit },
  });

test('the finding names the PDBs that select the same pods', () => {
  const current = [set('db', { spec: { replicas: 3 } }), budget('a', { maxUnavailable: 1 })];
  expect(found({ current: [...current, budget('b', { minAvailable: 1 })] })).toMatch(
    /^warning.*PodDisruptionBudgets a and b select its pods/,
  );
  expect(found({ current: [...current, budget('b', { minAvailable: 1 }, 'web')] })).toBe('');
});

test.each([
  [{ maxUnavailable: 3 }, /of-chart .* keeps 2 of 5 pods ready, but minAvailable requires 3/],
  [{ minAvailable: '20%' }, /keeps 1 of 5/],
  [{ maxUnavailable: 2 }, /^$/],
])(
  'OS-333: a PDB with %j is reported only if it keeps fewer pods ready than minAvailable: Majority',
  (limit, expected) => {
    const spec = { replicas: 5, minAvailable: 'Majority' };
    const db = workload('apps.ordinal.dev/v1alpha1 OrdinalSet', 'db', { spec });
    expect(found({ current: [db, budget('of-chart', limit)] })).toMatch(expected);
  },
);
