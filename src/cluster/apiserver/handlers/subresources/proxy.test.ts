import {
  createServer,
  type IncomingHttpHeaders,
  type RequestListener,
  type Server,
} from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, test } from 'vitest';
import type { NodeConnection, Usage } from '../../../../core/base/node-connection.ts';
import { makeAuthority } from '../../../../core/pki/certificate-authority.ts';
import type { ApiResponse } from '../../api-request.ts';
import { createTestApi, type TestApi } from '../../testing/test-api.ts';

const PODS = '/api/v1/namespaces/default/pods';
const NODE = '/api/v1/nodes/n';
const volume = {
  name: 'data',
  claim: 'data-p',
  capacityBytes: 100,
  availableBytes: 60,
  usedBytes: 40,
  inodes: 10,
  inodesFree: 8,
};
const usage: Usage = {
  atMs: 1_700_000_000_000,
  windowMs: 10_000,
  startedAtMs: 1_699_999_000_000,
  cpuNanoCores: 5_000_000,
  cpuNanoseconds: 2_500_000_000,
  memoryBytes: 4096,
};
const node: NodeConnection = {
  containerLogs: ({ container }) => Promise.resolve(Readable.from([`log of ${container}`])),
  exec: () => Promise.reject(new Error('not asked here')),
  attach: () => Promise.reject(new Error('not asked here')),
  usage: () =>
    Promise.resolve({
      node: usage,
      pods: [
        {
          namespace: 'default',
          name: 'p',
          containers: [{ name: 'c', ...usage }],
          volumes: [volume],
        },
      ],
    }),
  probes: () => [],
  writtenFiles: () => Promise.resolve(undefined),
  storage: async () => ({
    disk: { capacityBytes: 1000, availableBytes: 600, inodes: 10, inodesFree: 4 },
    memoryAvailableBytes: 5000,
    pods: [
      {
        namespace: 'default',
        name: 'p',
        containers: [{ name: 'c', filesBytes: 20, logBytes: 3 }],
        emptyDirs: [{ name: 'tmp', usedBytes: 100 }],
      },
    ],
  }),
  /** Pod ports map to localhost. */
  dial: async (_, port) => {
    const socket = connect(port, '127.0.0.1');
    await new Promise((resolve, reject) => socket.once('connect', resolve).once('error', reject));
    return socket;
  },
};

let api: TestApi;

beforeEach(async () => {
  api = await createTestApi({ dialNode: () => node });
  await api.ok('POST /api/v1/nodes', { metadata: { name: 'n' } });
  const spec = { nodeName: 'n', containers: [{ name: 'c', image: 'reg.example/app:1' }] };
  await api.ok(`POST ${PODS}`, { metadata: { name: 'p' }, spec });
  return () => api.store.stop();
});

/** Sends headers along, as the edge does for requests that are passed on. */
function send(line: string, headers: IncomingHttpHeaders = {}): Promise<ApiResponse> {
  const [method = '', target = ''] = line.split(' ');
  const url = new URL(target, 'https://localhost');
  return api.handler({
    method,
    path: url.pathname,
    query: url.searchParams,
    user: { name: 'admin', uid: '', groups: ['system:masters'] },
    body: undefined,
    contentType: '',
    userAgent: 'test',
    signal: () => new AbortController().signal,
    forwarded: { headers, sourceIP: '192.0.2.1' },
  });
}

describe('proxy of pods', () => {
  let port: number;
  let asked: IncomingHttpHeaders;

  beforeEach(async () => {
    const server = createServer(({ url, headers }, reply) => {
      asked = headers;
      const location = url?.startsWith('/to/') === true ? { location: url.slice(4) } : {};
      reply.writeHead('location' in location ? 302 : 200, {
        'x-own': '1',
        etag: '"e"',
        ...location,
      });
      reply.end('body');
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    port = (server.address() as AddressInfo).port;
    return () => new Promise((resolve) => server.close(resolve));
  });

  test('API-708: forwards headers both ways, except credentials and hop-by-hop headers', async () => {
    const response = await send(`GET ${PODS}/p:${port}/proxy/x?a=b`, {
      ':authority': 'api.example:6443',
      authorization: 'Bearer secret',
      'impersonate-user': 'jane',
      connection: 'x-hop',
      'x-hop': '1',
      'x-mine': 'yes',
      'x-forwarded-for': '203.0.113.9',
    });
    expect(response).toMatchObject({
      kind: 'stream',
      code: 200,
      headers: { 'x-own': '1', etag: '"e"' },
    });
    expect(response).not.toHaveProperty('headers.connection');
    expect(asked).toMatchObject({
      host: 'api.example:6443',
      'x-mine': 'yes',
      'x-forwarded-for': '203.0.113.9, 192.0.2.1',
      'x-forwarded-uri': `${PODS}/p:${port}/proxy/x`,
    });
    for (const name of ['authorization', 'impersonate-user', 'x-hop', ':authority']) {
      expect(asked).not.toHaveProperty(name);
    }
  });

  test('API-708: rewrites redirects to the proxy path, and redirects /proxy to /proxy/', async () => {
    const base = `${PODS}/p:${port}/proxy`;
    const redirect = async (to: string) => {
      const response = await send(`GET ${base}/to/${to}`, { host: 'api.example' });
      if (response.kind !== 'stream') throw new Error(response.kind);
      return response.headers?.location;
    };
    expect(await redirect('/new')).toBe(`${base}/new`);
    expect(await redirect('http://api.example/new')).toBe(`${base}/new`);
    expect(await redirect('http://other.example/new')).toBe('http://other.example/new');
    expect(await redirect('new')).toBe('new');
    expect(await send(`GET ${base}?a=b`)).toMatchObject({
      kind: 'plain',
      code: 301,
      headers: { location: `${base}/?a=b` },
    });
  });
});

describe('proxy of pages', () => {
  const page =
    '<a href="/x">ü</a> <IMG alt=1 SRC=/y> <a href="//o/x"> <a href="z"> /x <p data-href="/x">';

  const bytes = Array.from(Buffer.from(page), (byte) => Buffer.from([byte]));

  async function proxied(server: Server, scheme: string, line = 'GET'): Promise<string> {
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    const base = `${PODS}/${scheme}:p:${port}/proxy`;
    const response = await send(`${line} ${base}${line === 'GET' ? '/' : ''}`);
    if (response.kind !== 'stream') throw new Error(response.kind);
    const body = await text(response.stream);
    await new Promise((resolve) => server.close(resolve));
    return body.replaceAll(base, 'BASE');
  }

  const expected =
    '<a href="BASE/x">ü</a> <IMG alt=1 SRC=BASE/y> <a href="//o/x"> <a href="z"> /x ' +
    '<p data-href="/x">';

  test.each<[string, RequestListener]>([
    ['cut anywhere', (_, reply) => void Readable.from(bytes).pipe(reply)],
    [
      'packed',
      (_, reply) => {
        reply.setHeader('content-encoding', 'gzip');
        reply.end(gzipSync(page));
      },
    ],
  ])('API-708: rewrites the links of an HTML page to the proxy path: %s', async (_what, answer) => {
    const listener: RequestListener = (request, reply) => {
      reply.setHeader('content-type', 'text/html; charset=utf-8');
      answer(request, reply);
    };
    expect(await proxied(createServer(listener), 'http')).toBe(expected);
  });

  test('API-708: connects to the pod over TLS if the path has the scheme https', async () => {
    const { certificate: cert, key } = makeAuthority(Date.now(), 'pod');
    const server = createSecureServer({ cert, key }, (_, reply) => void reply.end('secure'));
    expect(await proxied(server, 'https')).toBe('secure');
  });

  test('API-708: a pod named "proxy" in a namespace named "proxy" gets the correct proxy redirect', async () => {
    await api.ok('POST /api/v1/namespaces', { metadata: { name: 'proxy' } });
    const account = { metadata: { name: 'default' } };
    await api.ok('POST /api/v1/namespaces/proxy/serviceaccounts', account);
    const containers = [{ name: 'c', image: 'reg.example/app:1' }];
    const pod = { metadata: { name: 'proxy' }, spec: { nodeName: 'n', containers } };
    await api.ok('POST /api/v1/namespaces/proxy/pods', pod);
    const target = '/api/v1/namespaces/proxy/pods/proxy/proxy';
    const answer = { kind: 'plain', code: 301, headers: { location: `${target}/` } };
    expect(await send(`GET ${target}`)).toMatchObject(answer);
  });

  test('API-708: a request without a path is forwarded to /', async () => {
    const server = createServer(({ method, url }, reply) => void reply.end(`${method} ${url}`));
    expect(await proxied(server, 'http', 'DELETE')).toBe('DELETE /');
  });
});

describe('proxy of nodes', () => {
  const ask = async (path: string, method = 'GET') => {
    const response = await send(`${method} ${path}`);
    if (response.kind === 'stream') return [response.code, await text(response.stream)] as const;
    if (response.kind !== 'plain') throw new Error(response.kind);
    return [response.code, String(response.body)] as const;
  };

  test('API-708: serves the kubelet paths that are implemented', async () => {
    expect(await ask(`${NODE}/proxy/healthz`)).toEqual([200, 'ok']);
    expect(await ask(`${NODE}:10250/proxy/healthz/`)).toEqual([200, 'ok']);
    const [, pods] = await ask(`${NODE}/proxy/pods`);
    expect(JSON.parse(pods)).toMatchObject({
      kind: 'PodList',
      items: [{ metadata: { name: 'p' } }],
    });
    const [, summary] = await ask(`${NODE}/proxy/stats/summary`);
    expect(JSON.parse(summary)).toMatchObject({
      node: {
        nodeName: 'n',
        cpu: { usageNanoCores: 5_000_000 },
        memory: { workingSetBytes: 4096, availableBytes: 5000 },
        fs: { capacityBytes: 1000, availableBytes: 600, usedBytes: 400, inodesUsed: 6 },
      },
      pods: [
        {
          podRef: { name: 'p', namespace: 'default' },
          containers: [
            {
              name: 'c',
              memory: { workingSetBytes: 4096 },
              rootfs: { usedBytes: 20, capacityBytes: 1000 },
              logs: { usedBytes: 3 },
            },
          ],
          'ephemeral-storage': { usedBytes: 123, availableBytes: 600 },
          cpu: { usageCoreNanoSeconds: 2_500_000_000 },
          volume: [
            { name: 'data', pvcRef: { name: 'data-p' }, usedBytes: 40, inodesUsed: 2 },
            { name: 'tmp', usedBytes: 100, availableBytes: 600 },
          ],
        },
      ],
    });
    const [, metrics] = await ask(`${NODE}/proxy/metrics/resource`);
    expect(metrics).toContain(
      'container_cpu_usage_seconds_total{container="c",namespace="default",pod="p"} ' +
        '2.5 1700000000000\n',
    );
    expect(metrics).toContain('node_memory_working_set_bytes 4096 1700000000000\n');
    const [, own] = await ask(`${NODE}/proxy/metrics`);
    expect(own).toContain('kubelet_running_pods 1\n');
    const labels = '{namespace="default",persistentvolumeclaim="data-p"}';
    expect(own).toContain(`kubelet_volume_stats_used_bytes${labels} 40\n`);
    const logs = `${NODE}/proxy/containerLogs/default/p/c`;
    expect(await ask(logs)).toEqual([200, 'log of c']);
  });

  test('API-708: refuses unknown paths, methods, nodes and ports', async () => {
    expect(await ask(`${NODE}/proxy/nothing`)).toEqual([404, '404 page not found\n']);
    expect((await ask(`${NODE}/proxy/pods`, 'POST'))[0]).toBe(405);
    const codeOf = async (line: string) => (await api.fails(line)).code;
    expect(await codeOf('GET /api/v1/nodes/absent/proxy/healthz')).toBe(404);
    expect(await codeOf(`GET ${NODE}:22/proxy/healthz`)).toBe(503);
    expect(await codeOf(`GET ${NODE}/proxy/containerLogs/default/absent/c`)).toBe(404);
  });
});
