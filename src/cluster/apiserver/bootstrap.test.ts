// The objects that are created at a cluster's first start and reconciled at later ones.
import { beforeEach, describe, expect, test } from 'vitest';
import type { EndpointSlice, Endpoints } from '../../core/api/generated/types.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { bootstrapObjects } from './bootstrap.ts';
import { createServiceRepair } from './service-repair.ts';
import { createTestApi, type TestApi } from './testing/test-api.ts';

const ENDPOINTS = '/api/v1/namespaces/default/endpoints/kubernetes';
const SLICE = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes';

let api: TestApi;

beforeEach(async () => {
  api = await createTestApi();
  return () => api.store.stop();
});

function start(endpoint?: { host: string; port: number }): Promise<void> {
  const { handler } = api;
  return bootstrapObjects({ handler, apiServerIp: '10.96.0.1', targetPort: 443, endpoint });
}

describe('the endpoints of the API server', () => {
  test("Endpoints and EndpointSlice have the server's address, also after it changes", async () => {
    for (const endpoint of [
      { host: '10.96.0.1', port: 443 },
      { host: '10.0.0.7', port: 6443 },
    ]) {
      await start(endpoint);
      const { host, port } = endpoint;
      const ports = [{ name: 'https', port, protocol: 'TCP' }];
      const legacy = await api.ok<Endpoints>(`GET ${ENDPOINTS}`);
      expect(legacy.subsets).toEqual([{ addresses: [{ ip: host }], ports }]);
      expect(legacy.metadata.labels).toEqual({ 'endpointslice.kubernetes.io/skip-mirror': 'true' });
      const slice = await api.ok<EndpointSlice>(`GET ${SLICE}`);
      expect(slice).toMatchObject({
        metadata: { labels: { 'kubernetes.io/service-name': 'kubernetes' } },
        addressType: 'IPv4',
        endpoints: [{ addresses: [host], conditions: { ready: true } }],
        ports,
      });
    }
  });

  test('are deleted if the server has no address that pods can reach', async () => {
    expect(await api.fails(`GET ${SLICE}`)).toMatchObject({ code: 404 });
    await start({ host: '10.96.0.1', port: 443 });
    await start();
    expect(await api.fails(`GET ${ENDPOINTS}`)).toMatchObject({ code: 404 });
    expect(await api.fails(`GET ${SLICE}`)).toMatchObject({ code: 404 });
  });
});

test('the kubernetes Service and its endpoints are restored when they are deleted or changed', async () => {
  const endpoint = { host: '10.0.0.7', port: 6443 };
  await start(endpoint);
  const { handler, store, clock } = api;
  const published = { handler, apiServerIp: '10.96.0.1', targetPort: 443, endpoint };
  const keeper = createServiceRepair({ ...published, store, clock, logger: silentLogger });
  await keeper.start();
  const service = '/api/v1/namespaces/default/services/kubernetes';
  for (const path of [service, ENDPOINTS, SLICE]) await api.ok(`DELETE ${path}`);
  clock.advance(10_000);
  await expect.poll(async () => (await api.call(`GET ${SLICE}`)).code).toBe(200);
  await expect.poll(async () => (await api.call(`GET ${service}`)).code).toBe(200);
  const { metadata, subsets } = await api.ok<Endpoints>(`GET ${ENDPOINTS}`);
  expect(subsets?.[0]?.addresses).toEqual([{ ip: '10.0.0.7' }]);

  await api.ok(`PUT ${ENDPOINTS}`, { metadata, subsets: [] });
  clock.advance(10_000);
  await expect
    .poll(async () => (await api.ok<Endpoints>(`GET ${ENDPOINTS}`)).subsets)
    .toEqual(subsets);
  // Our own writes do not keep it busy.
  clock.advance(10_000);
  const { revision } = store;
  await keeper.stop();
  clock.advance(10_000);
  expect([store.revision, clock.nextDueMs()]).toEqual([revision, undefined]);
});
