// The quorum of an OrdinalSet on a real server, while its pods are updated, scaled down and evicted
// at the same time.
import { expect, test } from 'vitest';
import type { Pod } from '../../src/core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../src/core/api/meta/object.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { podDisruptionBudgets, pods } from '../../src/core/api/resources.ts';
import { systemClock as clock } from '../../src/core/base/clock.ts';
import { silentLogger } from '../../src/core/base/logger.ts';
import { seededRandom, systemRandom } from '../../src/core/base/random.ts';
import { createInformerFactory } from '../../src/core/client/informer-factory.ts';
import { isReady } from '../../src/core/workload/plan/pod-state.ts';
import { useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster();
simulatePods(cluster);

const template = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image }] },
});

async function createSet(namespace: string, spec: object) {
  const selector = { matchLabels: { app: 'web' } };
  const common = { selector, template: template('app:1'), podManagementPolicy: 'Parallel' };
  await cluster.create(ordinalSets, {
    metadata: { namespace, name: 'web' },
    spec: { ...common, ...spec },
  });
}

/** Calls `onEvent` with how many pods of a namespace are ready, at every change of one. */
async function followReady(namespace: string, onEvent: (ready: number) => void) {
  const { client } = cluster;
  const informers = createInformerFactory({
    client,
    clock,
    random: systemRandom,
    logger: silentLogger,
  });
  const ready = new Set<string>();
  const note = (pod: Pod, isThere = true) => {
    if (pod.metadata.namespace !== namespace) return;
    if (isThere && isReady(pod) && !isTerminating(pod)) ready.add(nameOf(pod));
    else ready.delete(nameOf(pod));
    onEvent(ready.size);
  };
  informers.informer(pods).addEventHandler({
    add: note,
    update: (_previous, pod) => note(pod),
    delete: (pod) => note(pod, false),
  });
  await informers.start();
  return informers;
}

test('OS-311: updates, scaling down and evictions together leave a majority', async () => {
  await cluster.node('quorum');
  const namespace = await cluster.namespace('quorum');
  const name = { namespace, name: 'web' };
  const updateStrategy = { rollingUpdate: { maxUnavailable: 4 } };
  await createSet(namespace, { replicas: 5, minAvailable: 'Majority', updateStrategy });
  const api = cluster.client.resource(ordinalSets);
  const status = async () => {
    const { replicas, readyReplicas, conditions } = (await api.get(name)).status ?? {};
    return [replicas, readyReplicas, conditions?.[0]?.reason];
  };
  await cluster.eventually(status, [5, 5, 'Complete']);

  let least = 5;
  let evictions = 0;
  const random = seededRandom(7);
  const evict = async () => {
    const target = { namespace, name: `web-${random.integer(5)}` };
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: target };
    const subresource = { ...target, subresource: 'eviction' };
    await cluster.client.resource(pods).createSubresource(subresource, eviction);
    evictions++;
  };
  const informers = await followReady(namespace, (ready) => {
    least = Math.min(least, ready);
    // Refused where the budget says so.
    void evict().catch(() => {});
  });
  try {
    const change = (spec: object) => api.patch(name, { type: 'merge', body: { spec } });
    least = 5;
    await change({ template: template('app:2') });
    const images = async () => {
      const { items } = await cluster.client.resource(pods).list({ namespace });
      return [...new Set(items.map(({ spec }) => spec?.containers[0]?.image))];
    };
    await cluster.eventually(images, ['app:2']);
    expect(least).toBeGreaterThanOrEqual(3);
    await change({ replicas: 3 });
    await cluster.eventually(async () => (await api.get(name)).status?.replicas, 3);
    expect(least).toBeGreaterThanOrEqual(2);
    expect(evictions).toBeGreaterThan(2);
  } finally {
    await informers.stop();
  }
});

test('OS-103: changing the selector replaces the members while a majority stays ready', async () => {
  const namespace = await cluster.namespace('selector');
  const name = { namespace, name: 'web' };
  await createSet(namespace, { replicas: 3, minAvailable: 'Majority' });
  const api = cluster.client.resource(ordinalSets);
  const status = async () => {
    const { replicas, updatedReplicas, conditions } = (await api.get(name)).status ?? {};
    return [replicas, updatedReplicas, conditions?.[0]?.reason];
  };
  await cluster.eventually(status, [3, 3, 'Complete']);
  let least = 3;
  const informers = await followReady(namespace, (ready) => (least = Math.min(least, ready)));
  try {
    least = 3;
    const labels = { app: 'new' };
    const selector = { matchLabels: labels };
    const spec = { selector, template: { metadata: { labels } } };
    await api.patch(name, { type: 'merge', body: { spec } });
    const apps = async () => {
      const { items } = await cluster.client.resource(pods).list({ namespace });
      return items.map(({ metadata }) => metadata.labels?.['app']);
    };
    await cluster.eventually(apps, ['new', 'new', 'new']);
    await cluster.eventually(status, [3, 3, 'Complete']);
    expect(least).toBeGreaterThanOrEqual(2);
    const budget = async () => (await cluster.get(podDisruptionBudgets, name))?.spec?.selector;
    await cluster.eventually(budget, selector);
  } finally {
    await informers.stop();
  }
});

test('OS-315: a change of CPU or memory resizes the members in place', async () => {
  const namespace = await cluster.namespace('resized');
  const name = { namespace, name: 'web' };
  const templateOf = (cpu: string) => ({
    metadata: { labels: { app: 'web' } },
    spec: { containers: [{ name: 'c', image: 'app:1', resources: { requests: { cpu } } }] },
  });
  const updateStrategy = { rollingUpdate: { podUpdatePolicy: 'InPlaceIfPossible' } };
  await createSet(namespace, { replicas: 3, template: templateOf('100m'), updateStrategy });
  const api = cluster.client.resource(ordinalSets);
  const reason = async () => (await api.get(name)).status?.conditions?.[0]?.reason;
  const seen = async () => {
    const { items } = await cluster.client.resource(pods).list({ namespace });
    return items.map(({ metadata, spec }) => ({
      uid: metadata.uid,
      cpu: spec?.containers[0]?.resources?.requests?.['cpu'],
      marks: metadata.annotations,
    }));
  };
  await cluster.eventually(reason, 'Complete');
  const before = await seen();
  await api.patch(name, { type: 'merge', body: { spec: { template: templateOf('200m') } } });
  await cluster.eventually(
    seen,
    before.map((one) => ({ ...one, cpu: '200m' })),
  );
  await cluster.eventually(reason, 'Complete');
});

test("OS-310: a PDB is created and deleted with minAvailable, and a user's own PDB is left alone", async () => {
  const namespace = await cluster.namespace('budget');
  const name = { namespace, name: 'web' };
  const selector = { matchLabels: { app: 'other' } };
  await cluster.create(podDisruptionBudgets, {
    metadata: name,
    spec: { minAvailable: 1, selector },
  });
  await createSet(namespace, { replicas: 3, minAvailable: 2 });
  const warned = async () =>
    (await cluster.eventsOf(namespace, 'web')).some((text) => text.startsWith('FailedBudget'));
  await cluster.eventually(warned, true);
  await cluster.client.resource(podDisruptionBudgets).delete(name);
  const asked = async () =>
    (await cluster.get(podDisruptionBudgets, name))?.spec?.minAvailable ?? 'none';
  await cluster.eventually(asked, 2);

  // What a set leaves behind with its pods belongs to the next one of its name.
  await cluster.client.resource(ordinalSets).delete(name, { propagationPolicy: 'Orphan' });
  await cluster.gone(ordinalSets, name);
  await createSet(namespace, { replicas: 3, minAvailable: 1 });
  await cluster.eventually(asked, 1);
  const body = { spec: { minAvailable: null } };
  await cluster.client.resource(ordinalSets).patch(name, { type: 'merge', body });
  await cluster.eventually(asked, 'none');
});
