// `ordinal link` between control planes in memory: accounts only, and with tunnels.
import { expect, onTestFinished, test } from 'vitest';
import { createLinks } from '../../src/cluster/embedded/links.ts';
import { createLink } from '../../src/cluster/multicluster/link/create-link.ts';
import { removeLink } from '../../src/cluster/multicluster/link/link-account.ts';
import { listLinks } from '../../src/cluster/multicluster/link/list-links.ts';
import { createLinkTransport } from '../../src/cluster/multicluster/link/tunnel/tunnel-carrier.ts';
import { findCondition } from '../../src/core/api/meta/conditions.ts';
import { isNotFound } from '../../src/core/api/meta/status-error.ts';
import { multiClusterDefinitions } from '../../src/core/api/multicluster/service-definitions.ts';
import {
  serviceExports,
  serviceImports,
} from '../../src/core/api/multicluster/service-resources.ts';
import { customResourceDefinitions } from '../../src/core/api/other-resources.ts';
import { clusterRoles, namespaces, secrets, services } from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { silentLogger } from '../../src/core/base/logger.ts';
import { systemRandom } from '../../src/core/base/random.ts';
import { inSequence } from '../../src/core/base/runnable.ts';
import { createInformerFactory } from '../../src/core/client/informer-factory.ts';
import { startControlPlane } from '../../src/testing.ts';

async function startCluster(name: string, { hasTunnels }: { hasTunnels: boolean }) {
  const plane = await startControlPlane();
  const { client, connection } = plane;
  for (const definition of hasTunnels ? multiClusterDefinitions() : []) {
    await client.resource(customResourceDefinitions).create(definition);
  }
  const tools = { client, clock: systemClock, random: systemRandom, logger: silentLogger };
  const informers = createInformerFactory(tools);
  const tunnels = { name, loadCarrier: async () => createLinkTransport(undefined, silentLogger) };
  const { links, parts } = createLinks(
    { tunnels, controllers: new Set(hasTunnels ? ['serviceimport'] : []) },
    { ...tools, informers },
    { host: '127.0.0.1', port: Number(new URL(plane.server).port) },
  );
  const all = inSequence([informers, ...parts]);
  onTestFinished(() => all.stop().then(() => plane.stop()));
  await all.start();
  // Through a tunnel the address of the API does not matter.
  const seen = hasTunnels ? { ...connection, server: 'https://127.0.0.1:1' } : connection;
  return { name, client, connection: seen, links };
}

const startPair = (hasTunnels: boolean) =>
  Promise.all([startCluster('a', { hasTunnels }), startCluster('arn:b/c', { hasTunnels })]);

test.each([
  [false, 'accounts'],
  [true, 'up'],
])(
  "linked clusters reach each other's API server with limited permissions (tunnels: %s)",
  async (hasTunnels, state) => {
    const [a, b] = await startPair(hasTunnels);
    await createLink(a, b);
    await createLink(a, b);
    for (const [own, other] of [
      [a, b],
      [b, a],
    ] as const) {
      const listed = [{ name: other.name, ownName: own.name, state }];
      await expect.poll(() => listLinks(own.client)).toMatchObject(listed);
      const linked = () => own.links.get(other.name)?.client;
      const system = { name: 'kube-system' };
      await expect
        .poll(() => linked()?.resource(namespaces).get(system))
        .toEqual(await other.client.resource(namespaces).get(system));
      await expect(linked()?.resource(secrets).list()).rejects.toThrow('is forbidden');
    }
    expect([await removeLink(a.client, b.name), await removeLink(a.client, b.name)]).toEqual([
      true,
      false,
    ]);
    await expect(
      b.links.get('a')?.client.resource(namespaces).get({ name: 'default' }),
    ).rejects.toThrow();
  },
);

test('linking a cluster to itself, or linking it again under another name, is refused', async () => {
  const [a, b] = await startPair(false);
  await expect(createLink(a, { ...a, name: 'again' })).rejects.toThrow('are the same cluster');
  expect(await listLinks(a.client)).toEqual([]);
  await createLink(a, b);
  await expect(createLink({ ...a, name: 'x' }, { ...b, name: 'y' })).rejects.toThrow(
    'is called "a"',
  );
});

test('conflicting ServiceExports are reported in both clusters, and a ServiceImport waits for its namespace', async () => {
  const [a, b] = await startPair(true);
  await createLink(a, b);
  const metadata = { namespace: 'shop', name: 'db' };
  const make = ({ client }: typeof a) =>
    client
      .resource(namespaces)
      .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } });
  const share = async ({ client }: typeof a, port: { name: string; port: number }) => {
    await client
      .resource(services)
      .create({ apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [port] } });
    const type = { apiVersion: 'multicluster.x-k8s.io/v1alpha1', kind: 'ServiceExport' };
    await client.resource(serviceExports).create({ ...type, metadata });
  };
  const importOf = ({ client }: typeof a) => client.resource(serviceImports).get(metadata);
  await make(a);
  await share(a, { name: 'sql', port: 5432 });
  await expect.poll(async () => (await importOf(a)).spec?.ips).toHaveLength(1);
  await make(b);
  await expect.poll(async () => (await importOf(b)).spec?.ips).toHaveLength(1);
  const ips = (await importOf(b)).spec?.ips;

  await share(b, { name: 'http', port: 80 });
  for (const { client } of [a, b]) {
    const conflict = async () =>
      findCondition(
        (await client.resource(serviceExports).get(metadata)).status?.conditions,
        'Conflict',
      );
    await expect.poll(conflict).toMatchObject({ status: 'True', reason: 'PortConflict' });
  }
  await expect
    .poll(() => importOf(b))
    .toMatchObject({
      spec: { ips, ports: [{ port: 5432 }, { port: 80 }] },
      status: { clusters: [{ cluster: 'a' }, { cluster: expect.stringMatching(/^arn-b-c-/) }] },
    });
});

test('a watch through a tunnel ends when the tunnel closes', async () => {
  const [a, b] = await startPair(true);
  await createLink(a, b);
  const rules = [{ apiGroups: [''], resources: ['namespaces'], verbs: ['watch'] }];
  await b.client
    .resource(clusterRoles)
    .patch({ name: 'ordinal-link-a' }, { type: 'merge', body: { rules } });
  const told: string[] = [];
  const watch = () => {
    told.length = 0;
    const handler = { event: () => void told.push('event'), end: () => void told.push('end') };
    return a.links.get(b.name)?.client.resource(namespaces).watch({}, handler);
  };
  await expect.poll(watch).toBeDefined();
  await expect.poll(() => told).toContain('event');
  await removeLink(b.client, 'a');
  await expect.poll(() => told).toContain('end');
  await expect(watch()).rejects.toThrow();
  await expect.poll(() => listLinks(a.client)).toMatchObject([{ state: 'down' }]);
});

async function allowedAt(from: Cluster, to: Cluster, namespaceNames: readonly string[]) {
  await expect.poll(() => from.links.get(to.name)).toBeDefined();
  const api = from.links.get(to.name)!.client.resource(secrets);
  const isAllowed = (namespace: string) =>
    api.get({ namespace, name: 'none' }).then(() => true, isNotFound);
  const answers = await Promise.all(namespaceNames.map(isAllowed));
  return namespaceNames.filter((_, index) => answers[index]);
}

type Cluster = Awaited<ReturnType<typeof startCluster>>;

test('a link reaches only the namespaces of its scope, and never the Secrets of links', async () => {
  const [a, b] = await startPair(false);
  const create = (name: string) =>
    Promise.all(
      [a, b].map(({ client }) =>
        client
          .resource(namespaces)
          .create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }),
      ),
    );
  const allowed = () => allowedAt(a, b, ['kube-system', 'ordinal-system', 'default', 'shop']);
  await createLink(a, b);
  await Promise.all(['ordinal-system', 'shop'].map(create));
  await expect.poll(allowed).toEqual(['default', 'shop']);

  await createLink(a, b, ['shop']);
  await expect.poll(allowed).toEqual(['shop']);
  expect((await createLink(b, a)).scope).toEqual(['shop']);
  await expect(createLink(a, b, ['kube-system'])).rejects.toThrow('Secrets of other links');
  await expect(createLink(a, b, ['shpo'])).rejects.toThrow('has no namespace shpo');
  expect(await allowed()).toEqual(['shop']);

  await createLink(a, b, []);
  await expect.poll(allowed).toEqual([]);
});
