import { expect, test } from 'vitest';
import type { ConfigMap } from '../../core/api/generated/types.ts';
import { configMaps } from '../../core/api/resources.ts';
import { FinalizerKeeper } from './finalizer-keeper.ts';
import type { ReconcileContext } from './reconcile-context.ts';
import { fakeCluster } from './testing/fake-cluster.ts';

test('a finalizer is added before reconciling, and removed only when its work is done', async () => {
  const { api, client, writes } = fakeCluster();
  const name = { namespace: 'shop', name: 'db' };
  const resource = client.resource(configMaps);
  let isDone = false;
  const keeper = new FinalizerKeeper(resource, { 'example.com/clean': async () => isDone });
  const handle = (object: ConfigMap) =>
    keeper.handle('k', object, {} as ReconcileContext<ConfigMap>);
  const current = () => api.get(configMaps, name)!;

  const created = await resource.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: name });
  expect(keeper.isKept('k', created)).toBe(false);
  await handle(created);
  // The cache may show the old version once more.
  await handle(created);
  expect([keeper.isKept('k', current()), writes()]).toEqual([true, 2]);

  await resource.delete(name);
  expect(keeper.isKept('k', current())).toBe(false);
  expect(await handle(current())).toHaveProperty('requeueAfterMs');
  isDone = true;
  await handle(current());
  expect(current()).toBeUndefined();
});
