// The default flow control and IP address objects, after the first start and later ones.
import { beforeEach, describe, expect, it } from 'vitest';
import type {
  FlowSchema,
  IPAddress,
  PriorityLevelConfiguration,
  ServiceCIDR,
} from '../../../core/api/generated/types.ts';
import { ruleContext } from '../../../core/api/kind-rules.fixture.ts';
import { flowSchemas, ipAddresses, priorityLevels } from '../../../core/api/other-resources.ts';
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { seededRandom } from '../../../core/base/random.ts';
import { DEFAULT_CLUSTER_IP_RANGE } from '../api-handler.ts';
import { objectKey } from '../registry/object-keys.ts';
import { rulesFor } from '../served-kinds.ts';
import { createTestApi, type TestApi } from '../testing/test-api.ts';
import { bootstrapDefaults } from './bootstrap-defaults.ts';

const SERVICES = '/api/v1/namespaces/default/services';
const ADDRESSES = resourcePath(ipAddresses);
const levelPath = (name: string) => resourcePath(priorityLevels, { name });

let api: TestApi;

function start(): Promise<void> {
  const options = { store: api.store, clock: api.clock, random: seededRandom(2) };
  return bootstrapDefaults(options, DEFAULT_CLUSTER_IP_RANGE);
}

beforeEach(async () => {
  api = await createTestApi();
  await start();
  return () => api.store.stop();
});

async function parents(): Promise<string[]> {
  const { items } = await api.ok<{ items: IPAddress[] } & IPAddress>(`GET ${ADDRESSES}`);
  return items.map(({ spec }) => spec?.parentRef.name ?? '').sort();
}

describe('flow control', () => {
  it('API-314: the default FlowSchemas and priority levels are valid, and each FlowSchema refers to an existing level', async () => {
    const context = ruleContext();
    const levels = await api.ok<{ items: PriorityLevelConfiguration[] } & FlowSchema>(
      `GET ${resourcePath(priorityLevels)}`,
    );
    const flows = await api.ok<{ items: FlowSchema[] } & FlowSchema>(
      `GET ${resourcePath(flowSchemas)}`,
    );
    expect([levels.items.length, flows.items.length]).toEqual([8, 11]);
    for (const level of levels.items) {
      expect(rulesFor(priorityLevels)?.validate(level, context)).toEqual([]);
    }
    const names = levels.items.map(({ metadata }) => metadata.name);
    for (const flow of flows.items) {
      expect(rulesFor(flowSchemas)?.validate(flow, context)).toEqual([]);
      expect(names).toContain(flow.spec?.priorityLevelConfiguration.name);
    }
  });

  it('a changed default priority level is restored at the next start, unless its autoupdate-spec annotation is false', async () => {
    const shares = async (name: string) => {
      const { spec } = await api.ok<PriorityLevelConfiguration>(`GET ${levelPath(name)}`);
      return spec?.limited?.nominalConcurrencyShares;
    };
    const limited = { nominalConcurrencyShares: 7 };
    const annotations = { 'apf.kubernetes.io/autoupdate-spec': 'false' };
    await api.ok(`PATCH ${levelPath('system')}`, { spec: { limited } });
    for (const name of ['workload-low', 'catch-all']) {
      await api.ok(`PATCH ${levelPath(name)}`, { metadata: { annotations }, spec: { limited } });
    }
    const { revision } = api.store;
    await start();
    expect(await Promise.all(['system', 'workload-low', 'catch-all'].map(shares))).toEqual([
      30, 7, 5,
    ]);
    expect(api.store.revision).toBe(revision + 2);
  });
});

describe('addresses of Services', () => {
  it('the Service range has a ServiceCIDR object', async () => {
    const path = '/apis/networking.k8s.io/v1/servicecidrs/kubernetes';
    const { spec } = await api.ok<ServiceCIDR>(`GET ${path}`);
    expect(spec?.cidrs).toEqual([DEFAULT_CLUSTER_IP_RANGE]);
  });

  it('an IPAddress object exists for as long as a Service has that cluster IP', async () => {
    const ports = [{ port: 80 }];
    await api.ok(`POST ${SERVICES}`, { metadata: { name: 'a' }, spec: { ports } });
    await api.ok(`POST ${SERVICES}?dryRun=All`, { metadata: { name: 'dry' }, spec: { ports } });
    await api.fails(`POST ${SERVICES}`, { metadata: { name: 'a' }, spec: { ports } });
    const headless = { clusterIP: 'None', ports };
    await api.ok(`POST ${SERVICES}`, { metadata: { name: 'b' }, spec: headless });
    expect(await parents()).toEqual(['a', 'kubernetes']);
    const elsewhere = { type: 'ExternalName', externalName: 'x.com', clusterIP: null };
    await api.ok(`PATCH ${SERVICES}/a`, { spec: { ...elsewhere, clusterIPs: null } });
    expect(await parents()).toEqual(['kubernetes']);
    await api.ok(`PATCH ${SERVICES}/a`, { spec: { type: 'ClusterIP', externalName: null, ports } });
    expect(await parents()).toEqual(['a', 'kubernetes']);
    await api.ok(`DELETE ${SERVICES}/a`);
    expect(await parents()).toEqual(['kubernetes']);
  });

  it('an address with an existing IPAddress object is not allocated to a Service', async () => {
    const parentRef = { resource: 'services', namespace: 'default', name: 'later' };
    await api.ok(`POST ${ADDRESSES}`, { metadata: { name: '10.96.9.9' }, spec: { parentRef } });
    const spec = { clusterIP: '10.96.9.9', ports: [{ port: 80 }] };
    const { message } = await api.fails(`POST ${SERVICES}`, { metadata: { name: 'a' }, spec });
    expect(message).toContain('provided IP is already allocated');
  });

  it('a server start recreates missing IPAddress objects and deletes orphaned ones', async () => {
    const spec = { clusterIP: '10.96.0.7', ports: [{ port: 80 }] };
    await api.ok(`POST ${SERVICES}`, { metadata: { name: 'a' }, spec });
    const key = (name: string) => objectKey(ipAddresses, { namespace: '', name });
    const text = api.store.get(key('10.96.0.7'))?.value.toString() ?? '';
    const left = text.replaceAll('10.96.0.7', '10.96.0.8');
    await api.store.put(key('10.96.0.8'), () => Buffer.from(left));
    await api.ok(`DELETE ${ADDRESSES}/10.96.0.7`);
    await start();
    expect(await parents()).toEqual(['a', 'kubernetes']);
    expect(api.store.get(key('10.96.0.8'))).toBeUndefined();
  });
});
