// `waitFor` of ordinalset/testing, on a real control plane without nodes.
import { expect, test } from 'vitest';
import { namespaces, pods, statefulSets } from '../../src/core/api/resources.ts';
import { waitFor } from '../../src/testing.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster();

test('waitFor returns the object once it meets the condition', async () => {
  const namespace = await cluster.namespace('awaited');
  const until = (pod: object | undefined) => pod !== undefined;
  const waiting = waitFor(cluster, { resource: pods, namespace, name: 'a', until });
  const spec = { containers: [{ name: 'c', image: 'i' }] };
  await cluster.create(pods, { metadata: { namespace, name: 'a' }, spec });
  expect((await waiting)?.metadata.name).toBe('a');
});

test('waitFor explains on a timeout why the object has not reached the state', async () => {
  const namespace = await cluster.namespace('vain');
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  const spec = { serviceName: 'web', selector: { matchLabels: labels }, template };
  await cluster.create(statefulSets, { metadata: { namespace, name: 'web' }, spec });
  const vain = { name: 'web', until: () => false, timeoutMs: 100 };
  await expect(waitFor(cluster, { resource: statefulSets, namespace, ...vain })).rejects.toThrow(
    /^StatefulSet vain.*\/web has not reached the expected state after 0.1 s: statefulset\/web in .*: .*web-0 /s,
  );
  await expect(waitFor(cluster, { resource: pods, namespace, ...vain })).rejects.toThrow(
    'it does not exist',
  );
  await expect(
    waitFor(cluster, { resource: namespaces, ...vain, name: namespace }),
  ).rejects.toThrow('no condition or event explains why');
});
