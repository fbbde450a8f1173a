// Scenarios of which members a set has, and of how many must stay available.
import { podDisruptionBudgets, statefulSets } from 'ordinalset';
import { expect } from 'vitest';
import { onNode } from './profiles.ts';
import type { Scenario } from './scenario.ts';
import { stopScenarios } from './stops.ts';
import { NEVER_READY, withMemory } from './test-set.ts';

const DELETE_WHEN_SCALED = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };

const override = (ordinal: number, container: object, pod: object = {}) => ({
  ordinals: [ordinal],
  template: { spec: { containers: [{ name: 'main', ...container }], ...pod } },
});

export const memberScenarios: readonly Scenario[] = [
  {
    name: 'removed',
    rows: ['Remove a member from the middle'],
    async run({ db, namespace }) {
      await db.start(3, { spec: DELETE_WHEN_SCALED });
      const others = db.identities([0, 2]);
      await db.apply({ spec: { replicas: 2, ordinals: { removed: [1] } } });
      await db.settled([0, 2]);
      await namespace.until('its PVC is deleted', () => !namespace.claim('data-db-1'));
      expect(namespace.claimNames()).toEqual(['data-db-0', 'data-db-2']);
      expect(db.identities([0, 2])).toEqual(others);
    },
  },
  {
    name: 'offline',
    rows: ['Take a member offline and keep its volume'],
    async run({ db }) {
      await db.start(2, { spec: DELETE_WHEN_SCALED });
      const other = db.identities([0]);
      await db.apply({ spec: { ordinals: { offline: [1] } } });
      await db.settled([0]);
      await db.apply({ spec: { ordinals: { offline: [] } } });
      await db.settled([0, 1]);
      expect(db.identities([0])).toEqual(other);
    },
  },
  ...stopScenarios,
  {
    name: 'overrides',
    rows: ['Give some members other nodes or resources'],
    async run({ cluster, db }) {
      const overrides = (memory: string) => [
        override(0, {}, onNode(cluster.nodes[2])),
        override(1, withMemory(memory), onNode(cluster.nodes[3])),
      ];
      await db.start(2, { spec: { overrides: overrides('96Mi') } });
      const other = db.identities([0]);
      await db.apply({ spec: { overrides: overrides('128Mi') } });
      await db.settled([0, 1]);
      const specs = [db.pod(0)?.spec, db.pod(1)?.spec];
      expect(specs.map((spec) => spec?.nodeName)).toEqual(cluster.nodes.slice(2));
      const limits = specs.map((spec) => spec?.containers.at(-1)?.resources?.limits?.['memory']);
      expect(limits).toEqual(['64Mi', '128Mi']);
      expect(db.identities([0])).toEqual(other);
    },
  },
  {
    name: 'min-available',
    rows: ['Keep a quorum during rollouts, drains and evictions'],
    async run({ cluster, db, namespace }) {
      const updateStrategy = { rollingUpdate: { maxUnavailable: 3 } };
      await db.start(3, { spec: { minAvailable: 'Majority', updateStrategy } });
      await db.apply({ version: '2' });
      await namespace.until('the update has begun', () => db.stops.length > 0);
      await cluster.restartController?.();
      await db.settled([0, 1, 2]);
      expect(await db.versions([0, 1, 2])).toEqual(['2', '2', '2']);
      expect(namespace.stops.map(({ ready }) => ready.length)).toEqual([2, 2, 2]);

      const allowed = (count: number) => async () => {
        const name = { namespace: namespace.name, name: 'db' };
        const { status } = await namespace.client.resource(podDisruptionBudgets).get(name);
        return status?.disruptionsAllowed === count && status.currentHealthy === 2 + count;
      };
      await namespace.until('one eviction is allowed', allowed(1));
      await namespace.evict('db-0');
      await expect(namespace.evict('db-1')).rejects.toThrow('disruption budget');
    },
  },
  {
    name: 'broken-scale-down',
    rows: ['Scale down although a member is broken'],
    async run({ db, namespace }) {
      await db.start(3, { spec: { podManagementPolicy: 'OrderedReady', minAvailable: 1 } });
      const healthy = db.identities([0]);
      await db.apply({ spec: { overrides: [override(1, NEVER_READY)] } });
      await namespace.until('db-1 is broken', () =>
        db.pod(1)?.spec?.containers.some(({ readinessProbe }) => readinessProbe),
      );
      await db.apply({ spec: { replicas: 2 } });
      await namespace.until('db-2 is removed', () => !db.pod(2));
      expect(db.stops).toEqual(['db-1', 'db-2']);
      expect(db.identities([0])).toEqual(healthy);
      await db.expectData([0]);
    },
  },
  {
    name: 'adopt',
    async run({ db, namespace }) {
      const policy = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } };
      await db.start(2, { kind: 'StatefulSet', spec: policy });
      const before = db.identities([0, 1]);
      const ownedBy = (kind: string) => () =>
        [db.pod(0), db.pod(1), namespace.claim('data-db-0'), namespace.claim('data-db-1')].every(
          (object) => object?.metadata.ownerReferences?.map((owner) => owner.kind).join() === kind,
        );
      const builtIn = namespace.client.resource(statefulSets);

      await namespace.ordinal('adopt', 'sts/db');
      await namespace.until('the OrdinalSet owns all', ownedBy('OrdinalSet'));
      await db.progress('Complete');
      await db.running([0, 1]);
      await db.expectData([0, 1]);
      expect((await builtIn.list({ namespace: namespace.name })).items).toEqual([]);

      await namespace.ordinal('adopt', 'oset/db');
      await namespace.until('the StatefulSet owns all', ownedBy('StatefulSet'));
      await namespace.kubectl('rollout', 'status', 'sts/db', '--timeout=120s');
      expect(namespace.set('db')).toBeUndefined();
      expect(db.identities([0, 1])).toEqual(before);
      await db.expectData([0, 1]);
    },
  },
];
