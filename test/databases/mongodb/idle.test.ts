// What an idle MongoDB costs, and how soon the operator notices a change. It has its default
// intervals, on a clock that the test advances.
import type { Duplex } from 'node:stream';
import { createClient, createOperator, secrets, type Client } from 'ordinalset';
import { startOperator } from 'ordinalset/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mongodbOperatorWith } from '../../../operators/mongodb/mongodb-operator.ts';
import { ManualClock } from '../../../src/core/base/manual-clock.ts';
import { until } from '../../e2e/support/until.ts';
import { startModelWorld } from './model-world.ts';
import { Database, newNamespace } from './world.ts';

const clock = new ManualClock();
const streams = new Set<Duplex & { pod: string }>();
let requests = 0;
let hung = '';
let world: Awaited<ReturnType<typeof startModelWorld>>;
let operator: ReturnType<typeof createOperator>;
let db: Database;

const connect: Parameters<typeof mongodbOperatorWith>[0]['connect'] & {} = async (_, target) => {
  const { namespace, pod, signal } = target;
  requests++;
  const stream = Object.assign(await world.connect(namespace, pod, signal!), { pod });
  streams.add(stream.on('close', () => streams.delete(stream)));
  if (pod === hung) stream.cork();
  return stream;
};

const counting = ({ transport }: Client) =>
  createClient({
    request: (request) => (requests++, transport.request(request)),
    watch: (request, handler) => (requests++, transport.watch(request, handler)),
    close: async () => {},
  });

const untilIdle = () =>
  until(
    'no call runs',
    async () => {
      const metrics = await (await fetch(`${operator.metricsUrl}/metrics`)).text();
      return /^controller_runtime_active_workers\S* 0$/m.test(metrics);
    },
    { everyMs: 2 },
  );

async function pass(seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    clock.advance(1000);
    await untilIdle();
  }
}

const PASSWORD = { name: 'shop-user-admin' };

beforeAll(async () => {
  world = await startModelWorld();
  db = new Database(world, await newNamespace(world));
  const own = { metadata: { namespace: db.namespace, ...PASSWORD }, stringData: { password: 'a' } };
  await db.client.resource(secrets).create({ apiVersion: 'v1', kind: 'Secret', ...own });
  const quick = await startOperator(
    world.plane,
    mongodbOperatorWith({ connect, busyIntervalMs: 50 }),
  );
  await (await db.create({ members: 3 })).ready();
  await quick.stop();
  const { controllers, ...definition } = mongodbOperatorWith({ connect });
  clock.advance(Date.now() - clock.now());
  operator = createOperator({
    ...definition,
    controllers: controllers.map((create) => (context) => create({ ...context, clock })),
    client: counting(world.plane.client),
    metricsAddress: '127.0.0.1:0',
  });
  await operator.start();
  await untilIdle();
});
afterAll(async () => {
  await operator.stop();
  await world.stop();
});

test('an idle MongoDB sends at most 30 requests a minute, over one connection for each member', async () => {
  requests = 0;
  await pass(120);
  expect(requests).toBeGreaterThan(0);
  expect(requests).toBeLessThanOrEqual(60);
  expect(streams.size).toBe(3);
});

test('a failover is noticed within five seconds', async () => {
  await pass(10);
  const { primary } = await db.ready();
  await db.at(primary, (run) => run({ replSetStepDown: 60 }));
  await pass(5);
  expect((await db.says(/./)).primary).not.toBe(primary);
});

test("a new password in the user's own Secret is set within five seconds", async () => {
  await pass(10);
  const change = { type: 'merge', body: { stringData: { password: 'b' } } } as const;
  await db.client.resource(secrets).patch({ namespace: db.namespace, ...PASSWORD }, change);
  await pass(5);
  await db.at((await db.ready()).primary, (run) => db.insert(run, 1), ['b', 'admin', 'admin']);
});

test('a hung member is noticed within ten seconds', async () => {
  hung = (await db.ready()).primary === 'shop-2' ? 'shop-1' : 'shop-2';
  const ofHung = () => [...streams].find(({ pod }) => pod === hung);
  const first = ofHung()!;
  first.cork();
  clock.advance(3000);
  await expect.poll(() => first.writableLength).toBeGreaterThan(0);
  clock.advance(1000);
  await expect.poll(() => ofHung() !== first && ofHung()?.writableLength).toBeTruthy();
  clock.advance(5000);
  await db.says(/does not respond/);
});
