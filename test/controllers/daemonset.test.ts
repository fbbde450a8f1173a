// Daemon sets over a real API: a pod for each node, replaced by those of a new template.
import { expect, it } from 'vitest';
import { daemonSets } from '../../src/core/api/other-resources.ts';
import { controllerRevisions, nodes, pods } from '../../src/core/api/resources.ts';
import { useCluster } from './control-plane.ts';
import { simulatePods } from './simulated-pods.ts';

const cluster = useCluster();
simulatePods(cluster);

it('a DaemonSet follows added and removed nodes, and rolls out a new template', async () => {
  await cluster.node('north');
  await cluster.node('south');
  const namespace = await cluster.namespace('daemon');
  const name = { namespace, name: 'agent' };
  const labels = { app: 'agent' };
  const templateOf = (image: string) => ({
    metadata: { labels },
    spec: { containers: [{ name: 'c', image }] },
  });
  await cluster.create(daemonSets, {
    metadata: name,
    spec: { selector: { matchLabels: labels }, template: templateOf('one') },
  });
  const placed = async () => {
    const { items } = await cluster.client.resource(pods).list({ namespace });
    const places = items.map(({ spec }) => `${spec?.nodeName} ${spec?.containers[0]?.image}`);
    return places.toSorted();
  };
  await cluster.eventually(placed, ['north one', 'south one']);
  await cluster.node('west');
  await cluster.eventually(placed, ['north one', 'south one', 'west one']);
  await cluster.client.resource(nodes).delete({ name: 'west' });
  const desired = async () => (await cluster.get(daemonSets, name))?.status?.desiredNumberScheduled;
  await cluster.eventually(desired, 2);
  const body = { spec: { template: templateOf('two') } };
  await cluster.client.resource(daemonSets).patch(name, { type: 'merge', body });
  await cluster.eventually(async () => (await placed()).slice(0, 2), ['north two', 'south two']);
  const { items } = await cluster.client.resource(controllerRevisions).list({ namespace });
  expect(items.map(({ revision }) => Number(revision))).toEqual(expect.arrayContaining([1, 2]));
});
