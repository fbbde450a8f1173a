// An API server of somebody else behind ours: found by its API service, asked over TLS.
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  startExtensionServer,
  type ExtensionServer,
} from '../../src/cluster/apiserver/testing/extension-server.ts';
import type { APIService } from '../../src/core/api/generated/types.ts';
import { apiServices } from '../../src/core/api/other-resources.ts';
import { configMaps, namespaces, services } from '../../src/core/api/resources.ts';
import { startControlPlane, type ControlPlane } from '../../src/testing.ts';

const NAME = 'v1.ext.example.com';
const ROOT = '/apis/ext.example.com/v1';
const THINGS = `${ROOT}/namespaces/default/things`;
const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
const WAIT = { interval: 10 };

let plane: ControlPlane;
let extension: ExtensionServer;

interface Call {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
}

function open(path: string, { method = 'GET', headers = {}, body }: Call = {}) {
  const token = /token: "?([^"\s]+)/.exec(plane.kubeconfig)?.[1];
  const outgoing = httpsRequest(`${plane.server}${path}`, {
    method,
    headers: { authorization: `Bearer ${token}`, ...headers },
    rejectUnauthorized: false,
  });
  outgoing.end(body);
  return outgoing;
}

/** Over the wire, as kubectl would. */
async function call(path: string, options: Call = {}) {
  const reply = await new Promise<IncomingMessage>((resolve, reject) =>
    open(path, options).once('response', resolve).once('error', reject),
  );
  return { code: reply.statusCode, body: await text(reply) };
}

const create = (name: string, more: object = {}) => {
  const body = JSON.stringify({ metadata: { name, ...more } });
  return call(THINGS, { method: 'POST', body, headers: { 'content-type': 'application/json' } });
};

const condition = async () => {
  const { status } = await plane.client.resource(apiServices).get({ name: NAME });
  return status?.conditions?.[0];
};
const reason = async () => (await condition())?.reason;

const registration = (spec: object = {}): APIService => ({
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name: NAME },
  spec: {
    group: 'ext.example.com',
    version: 'v1',
    groupPriorityMinimum: 2000,
    versionPriority: 10,
    caBundle: extension.caBundle,
    service: { namespace: 'default', name: 'ext', port: extension.port },
    ...spec,
  },
});

beforeAll(async () => {
  plane = await startControlPlane();
  const { client } = plane;
  const name = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
  const { data } = await client.resource(configMaps).get(name);
  const frontProxyCa = data?.['requestheader-client-ca-file'] ?? '';
  extension = await startExtensionServer(['ext.default.svc'], frontProxyCa);
});

afterAll(async () => {
  await plane.stop();
  await extension.stop();
});

it('an APIService becomes available as soon as its Service exists and answers', async () => {
  const { client } = plane;
  await client.resource(apiServices).create(registration());
  await expect.poll(reason, WAIT).toBe('ServiceNotFound');
  await client.resource(services).create({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'ext', namespace: 'default' },
    spec: { type: 'ExternalName', externalName: 'localhost' },
  });
  await expect.poll(reason, WAIT).toBe('Passed');
});

describe('requests for its group version', () => {
  it("reach the aggregated server with the caller's name, but without the caller's credentials", async () => {
    const headers = { 'x-remote-user': 'somebody', 'x-remote-extra-scopes': 'all' };
    const { code, body } = await call(THINGS, { headers });
    expect([code, JSON.parse(body)]).toMatchObject([200, { kind: 'ThingList', items: [] }]);
    const asked = extension.asked.at(-1) ?? {};
    expect(asked).toMatchObject({
      'x-remote-user': 'kubernetes-admin',
      'x-remote-group': 'system:masters, system:authenticated',
    });
    expect(Object.keys(asked)).not.toContain('authorization');
    expect(Object.keys(asked)).not.toContain('x-remote-extra-scopes');
  });

  it('are rejected with 403 and not forwarded if the caller lacks the RBAC permission', async () => {
    const before = extension.asked.length;
    const { code, body } = await call(THINGS, { headers: { 'impersonate-user': 'bob' } });
    expect([code, body]).toEqual([403, expect.stringContaining('User \\"bob\\" cannot list')]);
    expect(extension.asked).toHaveLength(before);
  });

  it('may exceed the body size limit of our own API server', async () => {
    const annotations = { text: 'x'.repeat(8 * 1024 * 1024) };
    const { code, body } = await create('large', { annotations });
    expect([code, body.length > annotations.text.length]).toEqual([201, true]);
    expect((await call(`${THINGS}/large`, { method: 'DELETE' })).code).toBe(200);
  });

  it('are streamed, so that a watch delivers each event at once', async () => {
    const watch = await new Promise<IncomingMessage>((resolve) =>
      open(`${THINGS}?watch=true`).once('response', resolve),
    );
    const first = new Promise<string>((resolve) =>
      watch.once('data', (chunk: Buffer) => resolve(chunk.toString())),
    );
    await create('seen');
    expect(JSON.parse(await first)).toMatchObject({
      type: 'ADDED',
      object: { metadata: { name: 'seen' } },
    });
    watch.destroy();
  });

  it('can be upgraded, and a bearer token among the protocols is not forwarded', async () => {
    const token = 'base64url.bearer.authorization.k8s.io.c2VjcmV0';
    const headers = {
      connection: 'Upgrade',
      upgrade: 'echo',
      'sec-websocket-protocol': `${token}, echo`,
    };
    const socket = await new Promise<Duplex>((resolve, reject) =>
      open(`${THINGS}/seen/exec`, { headers })
        .once('upgrade', (_reply, upgraded) => resolve(upgraded))
        .once('response', ({ statusCode }) => reject(new Error(`answered ${statusCode}`))),
    );
    const echo = new Promise((resolve) => socket.once('data', resolve));
    socket.write('hello');
    expect(String(await echo)).toBe('hello');
    socket.destroy();
    expect(extension.asked.at(-1)?.['sec-websocket-protocol']).toBe('echo');
  });

  it('fail with 502 if the aggregated server redirects them', async () => {
    const why = 'the backend attempted to redirect this request, which is not permitted';
    expect(await call(`${ROOT}/elsewhere`)).toEqual({ code: 502, body: why });
  });
});

describe('discovery', () => {
  const versions = [{ groupVersion: 'ext.example.com/v1', version: 'v1' }];

  it('lists the aggregated group in priority order, with its resources', async () => {
    const { body } = await call('/apis');
    const { groups } = JSON.parse(body) as { groups: { name: string }[] };
    // Those of custom resources have the lowest.
    expect(groups.at(-1)).toMatchObject({ name: 'apps.ordinal.dev' });
    expect(groups.at(-2)).toMatchObject({ name: 'ext.example.com', versions });
    expect(JSON.parse((await call('/apis/ext.example.com')).body)).toMatchObject({ versions });
    expect(JSON.parse((await call(ROOT)).body)).toMatchObject({ kind: 'APIResourceList' });
    const all = await call('/apis', { headers: { accept: AGGREGATED } });
    const { items } = JSON.parse(all.body) as { items: object[] };
    const subresources = [{ subresource: 'status', verbs: ['get'] }];
    const things = { resource: 'things', scope: 'Namespaced', subresources };
    expect(items.at(-2)).toMatchObject({
      metadata: { name: 'ext.example.com' },
      versions: [{ version: 'v1', freshness: 'Current', resources: [things] }],
    });
  });

  it("links to the aggregated server's OpenAPI document", async () => {
    const { paths } = JSON.parse((await call('/openapi/v3')).body) as {
      paths: Record<string, { serverRelativeURL: string }>;
    };
    const url = paths['apis/ext.example.com/v1']?.serverRelativeURL ?? '';
    expect(JSON.parse((await call(url)).body)).toEqual({ openapi: '3.0.0' });
  });
});

describe('its objects', () => {
  it('are deleted with their namespace', async () => {
    const metadata = { name: 'ending' };
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata };
    await plane.client.resource(namespaces).create(namespace);
    const path = `${ROOT}/namespaces/ending/things`;
    await call(path, { method: 'POST', body: '{"metadata":{"name":"a"}}' });
    expect([...extension.things.keys()]).toContain('ending/a');
    await plane.client.resource(namespaces).delete(metadata);
    await expect.poll(() => call('/api/v1/namespaces/ending'), WAIT).toMatchObject({ code: 404 });
    expect([...extension.things.keys()]).not.toContain('ending/a');
  });

  it('are deleted with their owner, also after a watch was interrupted', async () => {
    extension.cut();
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'owner' } };
    const api = plane.client.resource(configMaps);
    const { metadata } = await api.create({
      ...map,
      metadata: { ...map.metadata, namespace: 'default' },
    });
    const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata.uid };
    await create('owned', { ownerReferences: [owner] });
    await api.delete({ namespace: 'default', name: 'owner' });
    await expect.poll(() => [...extension.things.keys()], WAIT).not.toContain('default/owned');
  });
});

describe('an unavailable aggregated server', () => {
  const change = (spec: object) =>
    plane.client.resource(apiServices).patch({ name: NAME }, { type: 'merge', body: { spec } });

  it('is reported with FailedDiscoveryCheck if its certificate is not signed by the specified CA', async () => {
    const { caBundle } = extension;
    const other = await startExtensionServer(['ext.default.svc'], '');
    await other.stop();
    await change({ caBundle: other.caBundle });
    await expect.poll(reason, WAIT).toBe('FailedDiscoveryCheck');
    const url = `https://localhost:${extension.port}${ROOT}`;
    const why = 'tls: failed to verify certificate: x509: certificate signed by unknown authority';
    const message = `failing or missing response from ${url}: Get "${url}": ${why}`;
    expect(await condition()).toMatchObject({ message });
    expect(await call(THINGS)).toEqual({ code: 503, body: 'service unavailable\n' });
    await change({ caBundle: null, insecureSkipTLSVerify: true });
    await expect.poll(reason, WAIT).toBe('Passed');
    await change({ caBundle, insecureSkipTLSVerify: false });
    expect((await call(THINGS)).code).toBe(200);
  });

  it('is Stale in discovery, and blocks the deletion of namespaces', async () => {
    await plane.client.resource(services).delete({ namespace: 'default', name: 'ext' });
    await expect.poll(reason, WAIT).toBe('ServiceNotFound');
    const { body } = await call('/apis', { headers: { accept: AGGREGATED } });
    const { items } = JSON.parse(body) as { items: object[] };
    expect(items.at(-2)).toMatchObject({ versions: [{ freshness: 'Stale', resources: [] }] });
    const api = plane.client.resource(namespaces);
    const metadata = { name: 'kept' };
    await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata });
    await api.delete(metadata);
    const failures = async () => {
      const { status } = await api.get(metadata);
      return status?.conditions
        ?.filter((namespaceCondition) => namespaceCondition.status === 'True')
        .map(({ type }) => type);
    };
    await expect.poll(failures, WAIT).toEqual(['NamespaceDeletionDiscoveryFailure']);
  });

  it('is removed from discovery when its APIService is deleted', async () => {
    await plane.client.resource(apiServices).delete({ name: NAME });
    expect(await call(ROOT)).toMatchObject({ code: 404 });
    await expect.poll(() => call('/api/v1/namespaces/kept'), WAIT).toMatchObject({ code: 404 });
    expect((await call('/apis')).body).not.toContain('ext.example.com');
  });
});
