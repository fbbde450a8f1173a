// Tests an operator with vitest and `ordinalset/testing`. Each file has its own control plane, and
// each test has its own namespace.
import { configMaps, namespaces } from 'ordinalset';
import { startControlPlane, type ControlPlane } from 'ordinalset/testing';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';

let plane: ControlPlane;
let namespace: string;
let count = 0;

beforeAll(async () => void (plane = await startControlPlane()));
afterAll(() => plane.stop());
beforeEach(async () => {
  namespace = `test-${++count}`;
  const metadata = { name: namespace };
  await plane.client.resource(namespaces).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
});

/** A minimal operator, which maintains a ConfigMap for an owner. */
async function reconcile(ownerName: string): Promise<void> {
  const owner = await plane.client.resource(configMaps).get({ name: ownerName, namespace });
  const { uid = '' } = owner.metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: ownerName, uid }];
  await plane.client.resource(configMaps).create({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${ownerName}-child`, namespace, ownerReferences },
    data: { from: ownerName },
  });
}

const listConfigMaps = async () => {
  const { items } = await plane.client.resource(configMaps).list({ namespace });
  return items.map(({ metadata }) => metadata.name).filter((name) => name?.startsWith('app'));
};

test('the garbage collector deletes the dependents of an owner', async () => {
  const metadata = { name: 'app', namespace };
  await plane.client.resource(configMaps).create({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  await reconcile('app');
  expect(await listConfigMaps()).toEqual(['app', 'app-child']);
  await plane.client.resource(configMaps).delete(metadata);
  await vi.waitFor(async () => expect(await listConfigMaps()).toEqual([]), 10_000);
});

test('deleting a namespace deletes everything in it', async () => {
  const metadata = { name: 'app', namespace };
  await plane.client.resource(configMaps).create({ apiVersion: 'v1', kind: 'ConfigMap', metadata });
  await plane.client.resource(namespaces).delete({ name: namespace });
  await vi.waitFor(async () => {
    const { items } = await plane.client.resource(namespaces).list();
    expect(items.map((item) => item.metadata.name)).not.toContain(namespace);
  }, 10_000);
});
