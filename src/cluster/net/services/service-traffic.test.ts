// From Services in the API to who carries their connections, and back.
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import type { Service } from '../../../core/api/generated/types.ts';
import { events, services } from '../../../core/api/resources.ts';
import { silentLogger } from '../../../core/base/logger.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import type { Client } from '../../../core/client/client.ts';
import { createClient } from '../../../core/client/create-client.ts';
import { createInformerFactory } from '../../../core/client/informer-factory.ts';
import { createFakeApi } from '../../../core/client/testing/fake-api.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { createServiceTraffic } from './service-traffic.ts';
import type { PortReport, TrafficByOwner } from './traffic-feeder.ts';

const OWNER = 'Service shop/web';
let client: Client;
let report: PortReport;
let content: () => TrafficByOwner;
let changes: string[];

beforeEach(async () => {
  const clock = new ManualClock();
  const random = seededRandom(1);
  client = createClient(createFakeApi({ clock, random }).transport);
  const informers = createInformerFactory({ client, clock, random, logger: silentLogger });
  const context = { client, informers, clock, random, logger: silentLogger };
  changes = [];
  const follower = {
    followTraffic: (all: typeof content, tell: PortReport) => ([content, report] = [all, tell]),
    redirect: (owner: string) => changes.push(owner),
  };
  const traffic = createServiceTraffic(context, { served: [], follower });
  await informers.start();
  await traffic.start();
  await createService();
  onTestFinished(async () => {
    await traffic.stop();
    await informers.stop();
  });
});

async function createService(): Promise<void> {
  const spec = { type: 'LoadBalancer', clusterIP: '10.96.5.5', ports: [{ port: 80 }] };
  const metadata = { name: 'web', namespace: 'shop' };
  await client.resource(services).create({ apiVersion: 'v1', kind: 'Service', metadata, spec });
  await settle();
}

const read = (): Promise<Service> =>
  client.resource(services).get({ namespace: 'shop', name: 'web' });

it('listeners are notified only of changes that affect the traffic of a Service', async () => {
  expect(changes).toEqual([OWNER]);
  expect(content().map(([owner]) => owner)).toEqual([OWNER]);
  const service = await read();
  const metadata = { ...service.metadata, labels: { tier: 'front' } };
  await client.resource(services).update({ ...service, metadata });
  await settle();
  expect(changes).toEqual([OWNER]);
  await client.resource(services).delete({ namespace: 'shop', name: 'web' });
  await settle();
  expect([changes, content()]).toEqual([[OWNER, OWNER], []]);
});

it('a LoadBalancer has an ingress IP only while its ports are open, and otherwise gets a PortNotOpen event', async () => {
  const ingress = async () => (await read()).status?.loadBalancer?.ingress;
  expect(await ingress()).toBe(undefined);
  report(OWNER, []);
  await settle();
  expect(await ingress()).toEqual([{ ip: '127.96.5.5', ipMode: 'Proxy' }]);
  for (let again = 0; again < 2; again++) report(OWNER, ['127.96.5.5:80 is in use']);
  await settle();
  expect(await ingress()).toBe(undefined);
  const { items } = await client.resource(events).list({ namespace: 'shop' });
  expect(items.map(({ reason, message, count }) => [reason, message, count])).toEqual([
    ['PortNotOpen', '127.96.5.5:80 is in use', 1],
  ]);
});
