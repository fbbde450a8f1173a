// Scenarios in which a user takes a change back, or brings a PodDisruptionBudget of their own.
import { findCondition, podDisruptionBudgets } from 'ordinalset';
import { expect } from 'vitest';
import type { Scenario } from './scenario.ts';

const REFUSAL = 'the others have no room';

const hooks = {
  leave: { command: ['sh', '-c', `echo ${REFUSAL}; exit 1`] },
  join: { command: ['sh', '-c', 'echo >>/data/joins'] },
};

const takenBackScaleDown: Scenario = {
  name: 'taken-back-scale-down',
  rows: ['Take back a scale-down'],
  async run({ cluster, db, namespace }) {
    const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
    await db.start(2, { spec: { hooks, persistentVolumeClaimRetentionPolicy } });
    await db.progress('Complete');
    const joins = async () => Number(await db.shell(1, 'wc -l </data/joins'));
    const joinsBefore = await joins();
    const refused = () =>
      namespace.until('the status has the refusal', () =>
        findCondition(namespace.set('db')?.status?.conditions, 'Progressing')?.message?.includes(
          REFUSAL,
        ),
      );
    await db.apply({ spec: { replicas: 1 } });
    await refused();
    await db.apply({ spec: { replicas: 2 } });
    await db.progress('Leaving');

    await namespace.deletePod('db-1');
    await cluster.restartController?.();
    await db.running([0, 1]);
    await db.progress('Leaving');
    await refused();
    await db.expectData([0, 1]);
    expect(await joins()).toBe(joinsBefore);

    // `why` exits with an error for a set that needs attention.
    const told = await namespace.ordinal('why', 'oset/db').catch(String);
    expect(told).toContain(REFUSAL);
    const [, target = '', annotation = ''] =
      /annotate (\S+) .*(apps\.ordinal\.dev\S+=true)/.exec(told) ?? [];
    const before = db.identities([0, 1]);
    await namespace.kubectl('annotate', target, annotation);
    await db.settled([0, 1]);
    expect(db.identities([0, 1])).toEqual(before);
    expect(await joins()).toBeGreaterThan(joinsBefore);
  },
};

const budgetOfChart: Scenario = {
  name: 'budget-of-chart',
  async run({ db, namespace }) {
    const api = namespace.client.resource(podDisruptionBudgets);
    const only = (name: string, reason?: string) =>
      namespace.until(`${name} is the only budget`, async () => {
        const { items } = await api.list({ namespace: namespace.name });
        const condition = findCondition(
          namespace.set('db')?.status?.conditions,
          'OtherDisruptionBudget',
        );
        const isCounted = items[0]?.status?.observedGeneration === items[0]?.metadata.generation;
        return (
          items.map(({ metadata }) => metadata.name).join() === name &&
          isCounted &&
          condition?.reason === reason
        );
      });
    const applyBudget = (maxUnavailable: number) => {
      const spec = { maxUnavailable, selector: { matchLabels: { app: 'db' } } };
      const type = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget' };
      return namespace.apply([{ ...type, metadata: { name: 'of-chart' }, spec }]);
    };
    const updateStrategy = { rollingUpdate: { maxUnavailable: 3 } };
    await db.start(3, { spec: { minAvailable: 'Majority', updateStrategy } });
    await only('db');

    await applyBudget(3);
    await only('of-chart', 'ProtectsLess');
    expect(await namespace.ordinal('why', 'oset/db')).toContain('of-chart');
    await db.apply({ version: '2' });
    await db.settled([0, 1, 2]);
    expect(namespace.stops.map(({ ready }) => ready.length)).toEqual([2, 2, 2]);

    await applyBudget(1);
    await only('of-chart', 'ProtectsQuorum');
    await namespace.until('one eviction is allowed', async () => {
      const { status } = await api.get({ namespace: namespace.name, name: 'of-chart' });
      return status?.disruptionsAllowed === 1;
    });
    await namespace.evict('db-0');

    await namespace.kubectl('delete', 'pdb', 'of-chart');
    await only('db');
  },
};

export const changeOfMindScenarios: readonly Scenario[] = [takenBackScaleDown, budgetOfChart];
