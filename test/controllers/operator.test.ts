// Operators as users of the library write them, on a real control plane.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { controllerReference, nameOf, namespaceOf } from '../../src/core/api/meta/object.ts';
import { configMaps, leases, secrets } from '../../src/core/api/resources.ts';
import {
  controllerFor,
  createClient,
  createHttpTransport,
  createOperator,
  defineResource,
  openCluster,
  silentLogger,
  systemClock,
  type Operator,
  type OperatorOptions,
} from '../../src/index.ts';
import { startControlPlane } from '../../src/testing.ts';
import { useCluster } from './control-plane.ts';

const cluster = useCluster({ controllers: '*' });
const running: Operator[] = [];

afterEach(async () => {
  for (const operator of running.splice(0)) await operator.stop();
});

/** Keeps a ConfigMap for each Secret, and says who wrote it. */
async function start(name: string, options: Partial<OperatorOptions> = {}): Promise<Operator> {
  const controller = controllerFor(secrets, {
    owns: [configMaps],
    async reconcile(secret, { client }) {
      const ownerReferences = [controllerReference(secret)];
      const metadata = { name: nameOf(secret), namespace: namespaceOf(secret), ownerReferences };
      const data = { by: name };
      const copy = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
      await client.resource(configMaps).apply(copy, { fieldManager: name, force: true });
    },
  });
  const { client } = cluster;
  const operator = createOperator({
    name: 'copier',
    client,
    controllers: [controller],
    ...options,
  });
  running.push(operator);
  await operator.start();
  return operator;
}

const writerOf = (namespace: string) => async () =>
  (await cluster.get(configMaps, { namespace, name: 'a' }))?.data?.['by'];

test('an operator repairs the objects that its custom resource owns', async () => {
  const namespace = await cluster.namespace('operator');
  await start('one', { namespace });
  await cluster.create(secrets, { metadata: { namespace, name: 'a' } });
  await cluster.eventually(writerOf(namespace), 'one');
  const body = { data: { by: 'somebody' } };
  const name = { namespace, name: 'a' };
  await cluster.client.resource(configMaps).patch(name, { type: 'merge', body });
  await cluster.eventually(writerOf(namespace), 'one');
  await cluster.client.resource(configMaps).delete(name);
  await cluster.eventually(writerOf(namespace), 'one');
});

test('finalizers run in order, and a deleted object stays until all of them are done', async () => {
  const namespace = await cluster.namespace('finalizers');
  const calls: string[] = [];
  let isDone = false;
  const controller = controllerFor(secrets, {
    async reconcile({ metadata }) {
      calls.push(`reconcile ${metadata.finalizers?.join()}`);
    },
    finalizers: {
      'example.com/one': async () => calls.push('one') > 0 && isDone,
      'example.com/two': async () => calls.push('two') > 0,
    },
  });
  const { client } = cluster;
  const operator = createOperator({ name: 'ender', client, namespace, controllers: [controller] });
  running.push(operator);
  await operator.start();
  const name = { namespace, name: 'a' };
  await cluster.create(secrets, { metadata: name });
  const both = 'reconcile example.com/one,example.com/two';
  await cluster.eventually(async () => calls.includes(both), true);
  await client.resource(secrets).delete(name);
  await cluster.eventually(async () => calls.includes('one'), true);
  expect(await cluster.get(secrets, name)).toBeDefined();
  expect(calls).not.toContain('two');
  // It is asked again without a change.
  isDone = true;
  await cluster.eventually(async () => await cluster.get(secrets, name), undefined);
  await operator.stop();
  expect(calls.filter((call) => call !== 'one')).toEqual([both, 'two']);
});

test('the reconciler is called once for each change of an object', async () => {
  const namespace = await cluster.namespace('once');
  const seen: string[] = [];
  const controller = controllerFor(configMaps, {
    reconcile: async ({ metadata, data }) => {
      if (metadata.name === 'a') seen.push(`${data?.n}`);
    },
  });
  const { client } = cluster;
  const operator = createOperator({
    name: 'counter',
    client,
    namespace,
    controllers: [controller],
  });
  running.push(operator);
  await operator.start();
  const name = { namespace, name: 'a' };
  const numbers = ['0', '1', '2', '3'];
  await cluster.create(configMaps, { metadata: name, data: { n: '0' } });
  for (const n of numbers) {
    if (n !== '0')
      await client.resource(configMaps).patch(name, { type: 'merge', body: { data: { n } } });
    await cluster.eventually(async () => seen.at(-1), n);
  }
  await operator.stop();
  expect(seen).toEqual(numbers);
});

test('a request without a namespace fails with an error that asks for one', async () => {
  const api = cluster.client.resource(secrets);
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'x' } } as const;
  await expect(api.create(secret)).rejects.toThrow('set metadata.namespace');
  await expect(api.get({ name: 'x' })).rejects.toThrow('no namespace was given');
});

test('a kind without a CRD gives an error that names the kind and the next step', async () => {
  const parts = { group: 'example.com', version: 'v1', kind: 'Cache', plural: 'caches' };
  const { connection } = openCluster({ kubeconfig: cluster.kubeconfig });
  const transport = createHttpTransport({
    ...connection,
    userAgent: 'test',
    clock: systemClock,
    logger: silentLogger,
  });
  const message =
    'the server does not serve caches in example.com/v1: apply its CustomResourceDefinition first';
  for (const client of [cluster.client, createClient(transport)]) {
    const caches = client.resource(defineResource(parts));
    await expect(caches.list()).rejects.toMatchObject({ code: 404, message });
    await expect(caches.watch({}, { event() {}, end() {} })).rejects.toThrow(message);
  }
  const missing = cluster.client.resource(secrets).get({ namespace: 'default', name: 'x' });
  await expect(missing).rejects.toThrow('secrets "x" not found');
  await transport.close();
});

test('an operator that is limited to one namespace does not reconcile objects in other namespaces', async () => {
  const own = await cluster.namespace('own');
  const other = await cluster.namespace('other');
  await start('one', { namespace: own });
  await cluster.create(secrets, { metadata: { namespace: other, name: 'a' } });
  await cluster.create(secrets, { metadata: { namespace: own, name: 'a' } });
  await cluster.eventually(writerOf(own), 'one');
  expect(await writerOf(other)()).toBeUndefined();
});

test('of two operators with leader election one reconciles, and the other takes over', async () => {
  const namespace = await cluster.namespace('lease');
  const options = { namespace, leaderElection: { namespace } };
  const first = await start('one', options);
  const holder = async () =>
    (await cluster.get(leases, { namespace, name: 'copier' }))?.spec?.holderIdentity ?? '';
  await cluster.eventually(async () => (await holder()) !== '', true);
  await start('two', options);
  await cluster.create(secrets, { metadata: { namespace, name: 'a' } });
  await cluster.eventually(writerOf(namespace), 'one');
  await first.stop();
  await cluster.eventually(writerOf(namespace), 'two');
});

test('an operator that loses its Lease stops with ORD_LEADERSHIP_LOST', async () => {
  const namespace = await cluster.namespace('lost');
  const options = { name: 'loser', client: cluster.client, controllers: [] };
  const operator = createOperator({ ...options, leaderElection: { namespace } });
  const ended = expect(operator.run()).rejects.toMatchObject({ code: 'ORD_LEADERSHIP_LOST' });
  const lease = { namespace, name: 'loser' };
  await cluster.eventually(async () => (await cluster.get(leases, lease)) !== undefined, true);
  const body = { spec: { holderIdentity: 'somebody' } };
  await cluster.client.resource(leases).patch(lease, { type: 'merge', body });
  await ended;
});

test('startControlPlane() rejects a manifest whose kind has no CRD', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-manifests-'));
  writeFileSync(
    join(folder, 'odd.yaml'),
    'apiVersion: example.com/v1\nkind: Odd\nmetadata: { name: a }\n',
  );
  await expect(startControlPlane({ manifests: [folder] })).rejects.toThrow(
    'Odd a: the cluster does not serve this kind in example.com/v1',
  );
  rmSync(folder, { recursive: true });
});
