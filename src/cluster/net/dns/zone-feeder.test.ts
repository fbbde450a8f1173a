// From Services and slices in the API to what the zone answers.
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Endpoint, Service } from '../../../core/api/generated/types.ts';
import { endpointSlices, namespaces, services } from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import type { Client } from '../../../core/client/client.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { syncZoneRecords } from './zone-feeder.ts';
import { Zone } from './zone.ts';

const namespace = 'shop';
const NAME = 'nginx.shop.svc.cluster.local';
const WEB_0 = `web-0.${NAME}`;
let zone: Zone;
let client: Client;

beforeEach(async () => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  client = createClient(createFakeApi({ clock, random }).transport);
  const informers = createInformerFactory({ client, clock, random, logger: silentLogger });
  zone = new Zone('cluster.local');
  const stop = syncZoneRecords(zone, informers);
  await informers.start();
  onTestFinished(async () => {
    stop();
    await informers.stop();
  });
});

async function createService(spec: Service['spec'] = { clusterIP: 'None' }): Promise<void> {
  const metadata = { name: 'nginx', namespace };
  await client.resource(services).create({ apiVersion: 'v1', kind: 'Service', metadata, spec });
  await settle();
}

const sliceOf = (endpoints: readonly Endpoint[], name = 'nginx-1') => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name, namespace, labels: { 'kubernetes.io/service-name': 'nginx' } },
  addressType: 'IPv4',
  endpoints: [...endpoints],
});

const endpoint = (address: string, ready: boolean, hostname?: string): Endpoint => ({
  addresses: [address],
  conditions: { ready },
  ...(hostname === undefined ? {} : { hostname }),
});

async function createSlice(...endpoints: Endpoint[]): Promise<void> {
  await client.resource(endpointSlices).create(sliceOf(endpoints));
  await settle();
}

async function changeSlice(...endpoints: Endpoint[]): Promise<void> {
  await client.resource(endpointSlices).update(sliceOf(endpoints));
  await settle();
}

/** The addresses of a name, or why there are none. */
function addresses(name: string): string | string[] {
  const found = zone.lookup(name, 'A');
  if (found.result !== 'records') return found.result;
  return found.records.flatMap((record) => ('address' in record ? [record.address] : [])).sort();
}

describe('a headless Service', () => {
  it('SS-906: is NXDOMAIN while none of its endpoints is ready', async () => {
    await createService();
    expect(addresses(NAME)).toBe('no-name');
    await createSlice(endpoint('10.0.0.1', false, 'web-0'), endpoint('10.0.0.2', false, 'web-1'));
    expect(addresses(NAME)).toBe('no-name');
    await changeSlice(endpoint('10.0.0.1', true, 'web-0'), endpoint('10.0.0.2', true, 'web-1'));
    expect(addresses(NAME)).toEqual(['10.0.0.1', '10.0.0.2']);
    await changeSlice(endpoint('10.0.0.1', true, 'web-0'), endpoint('10.0.0.2', false, 'web-1'));
    expect(addresses(NAME)).toEqual(['10.0.0.1']);
    expect(zone.lookup(NAME, 'AAAA').result).toBe('no-data');
  });

  it("SS-907, SS-908, SS-1016: a pod's DNS name resolves only while the pod is ready", async () => {
    await createService();
    await createSlice(endpoint('10.0.0.1', false, 'web-0'));
    expect(addresses(WEB_0)).toBe('no-name');
    await changeSlice(endpoint('10.0.0.1', true, 'web-0'));
    expect(addresses(WEB_0)).toEqual(['10.0.0.1']);
    await changeSlice(endpoint('10.0.0.1', false, 'web-0'));
    expect(addresses(WEB_0)).toBe('no-name');
  });

  it("SS-913: a pod's name follows its new address, and the old PTR record is removed", async () => {
    await createService();
    await createSlice(endpoint('10.0.0.1', true, 'web-0'));
    await changeSlice();
    expect(addresses(WEB_0)).toBe('no-name');
    await changeSlice(endpoint('10.0.0.9', true, 'web-0'));
    expect(addresses(WEB_0)).toEqual(['10.0.0.9']);
    expect(zone.lookup('1.0.0.10.in-addr.arpa', 'PTR').result).toBe('no-name');
    expect(zone.lookup('9.0.0.10.in-addr.arpa', 'PTR').result).toBe('records');
  });

  it("SS-911: an endpoint without a hostname gets no record under the pod's name", async () => {
    await createService();
    await createSlice(endpoint('10.0.0.1', true));
    expect(addresses(NAME)).toEqual(['10.0.0.1']);
    expect(addresses(WEB_0)).toBe('no-name');
  });

  it('lists an address that is in two EndpointSlices once, and keeps it until both have removed it', async () => {
    await createService();
    await createSlice(endpoint('10.0.0.1', true, 'web-0'));
    const other = (...endpoints: Endpoint[]) => sliceOf(endpoints, 'nginx-2');
    await client.resource(endpointSlices).create(other(endpoint('10.0.0.1', true, 'web-0')));
    await settle();
    expect(addresses(NAME)).toEqual(['10.0.0.1']);
    await changeSlice();
    expect(addresses(WEB_0)).toEqual(['10.0.0.1']);
    await client.resource(endpointSlices).update(other());
    await settle();
    expect(addresses(WEB_0)).toBe('no-name');
  });

  it('loses its records when it is deleted', async () => {
    await createService();
    await createSlice(endpoint('10.0.0.1', true, 'web-0'));
    await client.resource(services).delete({ namespace, name: 'nginx' });
    await settle();
    expect(addresses(WEB_0)).toBe('no-name');
  });
});

it("SS-912: a ClusterIP Service resolves to its cluster IP, and its pods' names resolve to their own addresses", async () => {
  await createService({ clusterIP: '10.96.0.7' });
  await createSlice(endpoint('10.0.0.1', true, 'web-0'));
  expect(addresses(NAME)).toEqual(['10.96.0.7']);
  expect(addresses(WEB_0)).toEqual(['10.0.0.1']);
});

it('SS-918: <ip>.<namespace>.pod.cluster.local resolves only if the namespace exists', async () => {
  const name = (label: string) => `${label}.bank.pod.cluster.local`;
  expect(addresses(name('10-0-0-1'))).toBe('no-name');
  const api = client.resource(namespaces);
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'bank' } });
  await settle();
  expect(addresses(name('10-0-0-1'))).toEqual(['10.0.0.1']);
  expect(addresses(name('10-0-0-256'))).toBe('no-name');
});
