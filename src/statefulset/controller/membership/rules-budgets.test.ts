// The set's own PodDisruptionBudget, while another one comes and goes.
import { expect, it } from 'vitest';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { podDisruptionBudgets } from '../../../core/api/resources.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const kind = ordinalSetKind({ featureGates: new Map(), emulatedVersion: '1.36' });
const kit = useController(DEFAULT_OPTIONS, kind);

async function createBudget(name: string): Promise<void> {
  const spec = { maxUnavailable: 2, selector: { matchLabels: { app: 'web' } } };
  const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
  await kit.client
    .resource(podDisruptionBudgets)
    .create({ ...type, metadata: { namespace, name }, spec });
  await kit.converge();
}

const state = () => [
  kit.api.list(podDisruptionBudgets, namespace).map(nameOf).join(),
  findCondition(kit.set().status?.conditions, 'OtherDisruptionBudget')?.reason,
];

it('OS-333: the set deletes its PDB when another PDB selects its pods, and recreates it when that one is gone', async () => {
  await kit.create({ minAvailable: 'Majority' });
  expect(state()).toEqual(['web', undefined]);
  await createBudget('of-chart');
  expect(state()).toEqual(['of-chart', 'ProtectsLess']);
  expect((await kit.eventTexts()).filter((text) => text.startsWith('ProtectsLess'))).toHaveLength(
    1,
  );
  await kit.client.resource(podDisruptionBudgets).delete({ namespace, name: 'of-chart' });
  await kit.converge();
  expect(state()).toEqual(['web', undefined]);
});

it.each(['of-chart', 'web'])(
  'OS-333: a PDB named %s that existed before the set is left unchanged',
  async (name) => {
    await createBudget(name);
    await kit.create({ minAvailable: 'Majority' });
    expect(state()).toEqual([name, 'ProtectsLess']);
    expect(kit.writes().filter((text) => text.includes('budgets'))).toEqual([
      `POST poddisruptionbudgets/${name}`,
    ]);
  },
);
