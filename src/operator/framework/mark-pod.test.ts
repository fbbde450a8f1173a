import { expect, test } from 'vitest';
import { pods } from '../../core/api/resources.ts';
import { markPod } from './mark-pod.ts';
import { fakeCluster } from './testing/fake-cluster.ts';

test('labels and readiness gates are written only where they differ', async () => {
  const { api, client, writes } = fakeCluster();
  const metadata = { namespace: 'shop', name: 'db-0', labels: { old: 'x' } };
  const pod = await client.resource(pods).create({ apiVersion: 'v1', kind: 'Pod', metadata });
  const marks = {
    labels: { role: 'primary', old: undefined },
    gates: { 'example.com/synced': true },
  };
  await markPod(client, pod, marks);
  const marked = api.get(pods, metadata)!;
  expect(marked.metadata.labels).toEqual({ role: 'primary' });
  expect(marked.status?.conditions).toEqual([{ type: 'example.com/synced', status: 'True' }]);
  await markPod(client, marked, marks);
  expect(writes()).toBe(3);
});

test('marking a pod that has been deleted does not throw', async () => {
  const gone = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'db-0', uid: 'u' },
  };
  await expect(
    markPod(fakeCluster().client, gone, { labels: { role: 'primary' } }),
  ).resolves.toBeUndefined();
});
