// Resolving a Service to the endpoint of a webhook or extension API server.
import { PassThrough } from 'node:stream';
import { beforeEach, expect, test } from 'vitest';
import type { NodeDialer } from './dialers.ts';
import { findServiceEndpoint, type ServiceNetwork } from './service-endpoint.ts';
import { createTestApi, type TestApi } from './testing/test-api.ts';

const namespace = 'default';
const ports = [
  { name: 'quic', port: 443, targetPort: 8443, protocol: 'UDP' },
  { name: 'https', port: 443, targetPort: 'hook' },
];

let api: TestApi;
let network: ServiceNetwork;
/** The pods that refuse connections. */
let refusing: string[];
let dialled: string[];

beforeEach(async () => {
  api = await createTestApi();
  refusing = [];
  dialled = [];
  const dial = async ({ pod }: { pod: string }, port: number) => {
    dialled.push(`${pod}:${port}`);
    if (refusing.includes(pod)) throw new Error(`${pod} refuses`);
    return new PassThrough();
  };
  const dialNode = (() => ({ dial })) as unknown as NodeDialer;
  network = { store: api.store, dialNode };
});

const post = (version: string, resource: string, object: object) =>
  api.ok(`POST /${version}/namespaces/${namespace}/${resource}`, object);

const endpoint = (name: string, conditions = { ready: true }) => ({
  addresses: [`10.244.0.${name.length}`],
  conditions,
  targetRef: { kind: 'Pod', namespace, name },
});

async function publish(endpoints: readonly object[], port: object): Promise<void> {
  await post('apis/discovery.k8s.io/v1', 'endpointslices', {
    metadata: { name: 'hook-1', labels: { 'kubernetes.io/service-name': 'hook' } },
    addressType: 'IPv4',
    endpoints,
    ports: [{ name: 'quic', port: 8443, protocol: 'UDP' }, port],
  });
}

test('a Service port resolves to the port of the same name in its EndpointSlices', async () => {
  for (const name of ['a', 'bb', 'ccc']) {
    const spec = { nodeName: 'n', containers: [{ name: 'c', image: 'i' }] };
    await post('api/v1', 'pods', { metadata: { name }, spec });
  }
  await post('api/v1', 'services', { metadata: { name: 'hook' }, spec: { ports } });
  const all = [endpoint('a', { ready: false }), endpoint('bb'), endpoint('ccc')];
  await publish(all, { name: 'https', port: 9443 });
  const found = findServiceEndpoint({ namespace, name: 'hook' }, network);
  expect(found).toMatchObject({ host: '10.244.0.2', port: 9443 });
  await found.dial?.();
  expect(dialled).toEqual(['bb:9443']);

  refusing = ['bb'];
  await found.dial?.();
  expect(dialled.slice(1)).toEqual(['bb:9443', 'ccc:9443']);
  refusing = ['bb', 'ccc'];
  await expect(found.dial?.()).rejects.toThrow('bb refuses');
});

test('hand-written endpoints are connected to at their own address', async () => {
  await post('api/v1', 'services', { metadata: { name: 'hook' }, spec: { ports } });
  await publish([{ addresses: ['192.0.2.7'] }], { name: 'https', port: 9443 });
  const asked: string[] = [];
  const dialOutside = (host: string, number: number) => async () => {
    asked.push(`${host}:${number}`);
    return new PassThrough();
  };
  await findServiceEndpoint({ namespace, name: 'hook' }, { ...network, dialOutside }).dial?.();
  expect(asked).toEqual(['192.0.2.7:9443']);
});

test('an ExternalName Service resolves to its name and the requested port', async () => {
  const spec = { type: 'ExternalName', externalName: 'hooks.example.com' };
  await post('api/v1', 'services', { metadata: { name: 'hook' }, spec });
  const found = findServiceEndpoint({ namespace, name: 'hook', port: 8443 }, network);
  expect(found).toEqual({ host: 'hooks.example.com', port: 8443 });
});
