// Scenarios of rolling updates.
import { expect } from 'vitest';
import type { Scenario } from './scenario.ts';
import { headlessService, NEVER_READY, TestSet, withMemory } from './test-set.ts';

const rolling = (rollingUpdate: object) => ({ updateStrategy: { rollingUpdate } });

export const updateScenarios: readonly Scenario[] = [
  {
    name: 'broken-template',
    rows: ['Replace a pod that a broken template left unready'],
    async run({ db }) {
      await db.start(2, { spec: { podManagementPolicy: 'OrderedReady' } });
      const untouched = db.identities([0]);
      await db.apply({ version: '2', container: NEVER_READY });
      await db.namespace.until('db-1 runs the broken template', () =>
        db.pod(1)?.spec?.containers.some(({ readinessProbe }) => readinessProbe),
      );
      // Going back to the earlier template reuses its ControllerRevision.
      await db.apply({ version: '1', container: {} });
      await db.settled([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['1', '1']);
      expect(db.identities([0])).toEqual(untouched);

      await db.apply({ spec: { replicas: 1 } });
      await db.settled([0]);
    },
  },
  {
    name: 'paused',
    rows: ['Pause a rollout'],
    async run({ cluster, db }) {
      await db.start(2);
      const before = db.identities([0, 1]);
      await db.apply({ version: '2', spec: { paused: true } });
      await db.progress('Held');
      await cluster.restartController?.();
      await db.apply({ version: '3' });
      await db.progress('Held');
      expect(db.identities([0, 1])).toEqual(before);

      await db.apply({ spec: { paused: false } });
      await db.settled([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['3', '3']);
      expect(db.stops).toEqual(['db-1', 'db-0']);
    },
  },
  {
    name: 'undo',
    rows: ['Roll back a failed rollout automatically'],
    async run({ db }) {
      await db.start(2);
      await db.progress('Complete');
      const untouched = db.identities([0]);
      const spec = { progressDeadlineSeconds: 10, ...rolling({ onFailure: 'Undo' }) };
      await db.apply({ version: '2', container: NEVER_READY, spec });
      await db.progress('UpdateUndone');
      await db.namespace.until('the update has reached db-1', () => db.stops.length > 0);
      await db.running([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['1', '1']);
      expect(db.identities([0])).toEqual(untouched);
      await db.expectData([0, 1]);
    },
  },
  {
    name: 'in-place',
    rows: ['Change CPU and memory without a restart'],
    async run({ db }) {
      await db.start(1, { spec: rolling({ podUpdatePolicy: 'InPlaceIfPossible' }) });
      const before = db.identities([0]);
      for (const memory of ['128Mi', '96Mi']) {
        await db.apply({ container: withMemory(memory) });
        await db.settled([0]);
        await db.namespace.until(`the node has granted ${memory}`, () => {
          const main = db.pod(0)?.status?.containerStatuses?.find(({ name }) => name === 'main');
          return main?.resources?.limits?.['memory'] === memory;
        });
      }
      expect(db.identities([0])).toEqual(before);
    },
  },
  {
    name: 'surge',
    rows: ['Keep full capacity during a rollout'],
    async run({ cluster, db, namespace }) {
      await db.start(2, { spec: rolling({ maxSurge: 1 }) });
      await db.apply({ version: '2' });
      await namespace.until('the extra member exists', () => db.pod(2));
      await cluster.restartController?.();
      await db.settled([0, 1]);
      expect(await db.versions([0, 1])).toEqual(['2', '2']);
      expect(db.stops).toEqual(['db-1', 'db-0', 'db-2']);
      expect(namespace.stops.map(({ ready }) => ready.length)).toEqual([2, 2, 2]);
    },
  },
  {
    name: 'rollout-group',
    rows: ['Roll out several sets one after the other'],
    async run({ namespace }) {
      const [first, second] = await Promise.all(
        ['z', 'a'].map((name, order) =>
          new TestSet(namespace, name).start(1, {
            spec: rolling({ group: { name: 'zones', order } }),
          }),
        ),
      );
      if (!first || !second) throw new Error('two sets were started');
      const untouched = second.identities([0]);
      await first.apply({ version: '2', container: NEVER_READY });
      await namespace.until('the first set is being updated', () => first.stops.length > 0);
      await second.apply({ version: '2' });
      await second.progress('Waiting');
      expect(second.identities([0])).toEqual(untouched);

      await first.apply({ container: {} });
      await second.settled([0]);
      await first.settled([0]);
      expect([await first.versions([0]), await second.versions([0])]).toEqual([['2'], ['2']]);
      expect(namespace.stops.at(-1)).toEqual({ pod: 'a-0', ready: ['z-0'] });
    },
  },
  {
    name: 'mutable-fields',
    rows: ['Change `selector`, `serviceName` or `podManagementPolicy`'],
    async run({ db, namespace }) {
      await namespace.apply([headlessService('db'), headlessService('other', 'db')]);
      await db.start(1, { labels: { tier: 'data' } });
      const before = db.identities([0]);
      const selector = { matchLabels: { tier: 'data' } };
      await db.apply({
        spec: { selector, serviceName: 'other', podManagementPolicy: 'OrderedReady' },
      });
      await db.settled([0]);
      expect(db.identities([0])).toEqual(before);

      await namespace.deletePod('db-0');
      await namespace.until('the deletion is seen', () => db.stops.length === 1);
      await db.settled([0]);
      expect(await db.shell(0, 'cat /etc/hosts')).toContain(`db-0.other.${namespace.name}.svc`);
    },
  },
];
