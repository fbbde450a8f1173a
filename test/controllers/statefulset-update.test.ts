import { beforeAll, expect, it } from 'vitest';
import { uidOf } from '../../src/core/api/meta/object.ts';
import { pods } from '../../src/core/api/resources.ts';
import { useCluster } from './control-plane.ts';
import { createRunningSet } from './running-set.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster();
simulatePods(cluster);

beforeAll(async () => {
  await cluster.node('n');
});

it.each(['OrderedReady', 'Parallel'])(
  'SS-422: an update without a partition replaces each pod once, %s',
  async (podManagementPolicy) => {
    const namespace = await cluster.namespace(podManagementPolicy.toLowerCase());
    const made = new Set<string>();
    const watch = await cluster.client
      .resource(pods)
      .watch(
        { namespace, resourceVersion: '0' },
        { event: ({ object }) => made.add(uidOf(object)), end() {} },
      );
    const replicas = 5;
    const web = await createRunningSet(cluster, namespace, {
      replicas,
      podManagementPolicy,
      updateStrategy: { type: 'RollingUpdate' },
    });
    const untilUpdated = async () =>
      await cluster.eventually(async () => {
        const { metadata, status } = await web.set();
        const isSeen = status?.observedGeneration === metadata.generation;
        return [isSeen, status?.readyReplicas, status?.updatedReplicas];
      }, [true, replicas, replicas]);
    await untilUpdated();
    const labels = { app: 'web' };
    const containers = [{ name: 'c', image: 'app:2' }];
    await web.change({ template: { metadata: { labels }, spec: { containers } } });
    await untilUpdated();
    watch.stop();
    expect(made.size).toBe(2 * replicas);
  },
);
