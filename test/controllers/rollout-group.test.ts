// Sets of one rollout group on a real server: however they are changed, only one set at a time has
// unavailable members.
import { expect, test } from 'vitest';
import type { Pod } from '../../src/core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../src/core/api/meta/object.ts';
import { ordinalSets } from '../../src/core/api/ordinal/any-set.ts';
import { pods } from '../../src/core/api/resources.ts';
import { systemClock as clock } from '../../src/core/base/clock.ts';
import { silentLogger } from '../../src/core/base/logger.ts';
import { systemRandom } from '../../src/core/base/random.ts';
import { createInformerFactory } from '../../src/core/client/informer-factory.ts';
import { isReady } from '../../src/core/workload/plan/pod-state.ts';
import { useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster();
simulatePods(cluster);

const ZONES = ['zone-a', 'zone-b', 'zone-c'];
const REPLICAS = 3;

const specOf = (image: string) => ({
  replicas: REPLICAS,
  selector: { matchLabels: { app: 'db' } },
  podManagementPolicy: 'Parallel',
  updateStrategy: { rollingUpdate: { group: { name: 'db' }, maxSurge: 1 } },
  template: {
    metadata: { labels: { app: 'db' } },
    spec: { containers: [{ name: 'c', image }] },
  },
});

/** Calls `onChange` with how many pods of each zone are ready, at every change of one. */
async function followZones(
  namespace: string,
  onChange: (ready: ReadonlyMap<string, number>) => void,
) {
  const { client } = cluster;
  const parts = { client, clock, random: systemRandom, logger: silentLogger };
  const informers = createInformerFactory(parts);
  const names = new Set<string>();
  const note = (pod: Pod, isThere = true) => {
    if (pod.metadata.namespace !== namespace) return;
    if (isThere && isReady(pod) && !isTerminating(pod)) names.add(nameOf(pod));
    else names.delete(nameOf(pod));
    const countOf = (zone: string) => [...names].filter((name) => name.startsWith(zone)).length;
    onChange(new Map(ZONES.map((zone) => [zone, countOf(zone)])));
  };
  informers.informer(pods).addEventHandler({
    add: note,
    update: (_previous, pod) => note(pod),
    delete: (pod) => note(pod, false),
  });
  await informers.start();
  return informers;
}

test('OS-319, OS-320: zones are updated one at a time, and no zone drops below its number of ready replicas', async () => {
  await cluster.node('zones');
  const namespace = await cluster.namespace('zones');
  const api = cluster.client.resource(ordinalSets);
  for (const name of ZONES)
    await cluster.create(ordinalSets, { metadata: { namespace, name }, spec: specOf('db:1') });
  const reasonsOf = async () => {
    const sets = await Promise.all(ZONES.map((name) => api.get({ namespace, name })));
    return sets.map(({ status }) => [status?.readyReplicas, status?.conditions?.[0]?.reason]);
  };
  const done = ZONES.map(() => [REPLICAS, 'Complete']);
  await cluster.eventually(reasonsOf, done);

  const least = new Map<string, number>();
  const surged: string[] = [];
  const informers = await followZones(namespace, (ready) => {
    for (const [zone, count] of ready) {
      least.set(zone, Math.min(least.get(zone) ?? count, count));
      if (count > REPLICAS && surged.at(-1) !== zone) surged.push(zone);
    }
  });
  least.clear();
  // The last one first: it has to step back.
  for (const name of ZONES.toReversed())
    await api.patch({ namespace, name }, { type: 'merge', body: { spec: specOf('db:2') } });
  const imagesOf = async () => {
    const { items } = await cluster.client.resource(pods).list({ namespace });
    return [...new Set(items.map(({ spec }) => spec?.containers[0]?.image))];
  };
  await cluster.eventually(imagesOf, ['db:2']);
  await cluster.eventually(reasonsOf, done);
  await informers.stop();
  expect([...least]).toEqual(ZONES.map((zone) => [zone, REPLICAS]));
  expect(surged.filter((zone) => zone !== 'zone-c')).toEqual(['zone-a', 'zone-b']);
  expect(surged.at(-1)).toBe('zone-c');
});
