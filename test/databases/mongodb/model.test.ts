// The operator of MongoDB against the model of replica sets, with the permissions of its manifests.
import {
  keepCertificates,
  keepSnapshots,
  peerCertificates,
  systemClock,
  volumeSnapshots,
} from 'ordinalset';
import { admit, startOperator, type StartedOperator } from 'ordinalset/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mongodbs } from '../../../operators/mongodb/mongodb-kind.ts';
import { mongodbOperatorWith } from '../../../operators/mongodb/mongodb-operator.ts';
import { secretsOf } from '../certificates.ts';
import { checkAnswers } from './answers.ts';
import { cases } from './cases.ts';
import { startModelWorld } from './model-world.ts';
import { Database, newNamespace } from './world.ts';

let world: Awaited<ReturnType<typeof startModelWorld>>;
let operator: StartedOperator;

beforeAll(async () => {
  world = await startModelWorld();
  const definition = mongodbOperatorWith({
    connect: (_, { namespace, pod, signal }) =>
      world.connect(namespace, pod, signal as AbortSignal),
    busyIntervalMs: 50,
    idleIntervalMs: 500,
    reportTimeoutMs: 60_000,
    divergedAfterMs: 200,
  });
  operator = await startOperator(world.plane, definition);
});
afterAll(async () => {
  try {
    await operator.stop();
  } finally {
    await world.stop();
  }
});

test('the simulated MongoDB answers as the real server does', () => checkAnswers(world));

test.each(Object.entries(cases))(
  'the operator passes this case against the simulated MongoDB: %s',
  async (_, run) => {
    const db = new Database(world, await newNamespace(world));
    await run(db, world);
    await db.client.resource(mongodbs).deleteCollection({ namespace: db.namespace });
  },
);

test('snapshots follow their schedule, and only old scheduled snapshots are deleted', async () => {
  const namespace = await newNamespace(world);
  const { client } = world.plane;
  const creationTimestamp = new Date().toISOString();
  const owner = mongodbs.object({ namespace, name: 'a', creationTimestamp }, {});
  const api = client.resource(volumeSnapshots);
  const after = async (hours: number, schedule = '@every 1h') => {
    const clock = { ...systemClock, now: () => Date.now() + hours * 3_600_000 };
    const options = { schedule, keep: 1, request: 'mine', labels: { of: 'a' } };
    const said = await keepSnapshots(
      owner,
      { ...options, source: async () => 'data' },
      { client, clock },
    );
    const { items } = await api.list({ namespace });
    for (const snapshot of items)
      await api.updateStatus({ ...snapshot, status: { readyToUse: true } });
    return { said, names: items.map(({ metadata }) => metadata.name) };
  };
  expect((await after(0)).names).toEqual(['a-mine']);
  expect(await after(0)).toEqual({ said: 'The latest snapshot is a-mine', names: ['a-mine'] });
  await after(2);
  const { names } = await after(4);
  expect(names).toHaveLength(3);
  expect((await after(0)).names).toEqual(names.slice(1));
  expect((await after(0, 'often')).said).toMatchObject({ reason: 'InvalidSpec' });
});

test('a certificate from an earlier release is kept for nine years, and renewed regularly after that', async () => {
  const namespace = await newNamespace(world);
  const { client, connection } = world.plane;
  const old = peerCertificates({ names: ['a'], nowMs: Date.now() });
  const data = {
    for: `${namespace}/a`,
    'ca.crt': old.ca,
    'keystore.pem': old.key + old.certificate,
  };
  await secretsOf(client, namespace).create('a-tls', data);
  const storage = {
    client,
    owner: mongodbs.object({ namespace, name: 'a' }, {}),
    goesWithOwner: false,
    labels: { of: 'a' },
  };
  const members = {
    secretName: 'a-tls',
    pods: [],
    container: '',
    directory: '',
    reload: async () => {},
  };
  const servedAfter = async (days: number) => {
    const clock = { ...systemClock, now: () => Date.now() + days * 86_400_000 };
    const context = { client, connection, clock, signal: new AbortController().signal };
    const step = () =>
      keepCertificates(
        { tls: undefined, names: ['a'], requiredNames: [], members, storage },
        context,
      );
    await step();
    return (await step()).served!;
  };
  expect(await servedAfter(3280)).toMatchObject(old);
  const announced = await servedAfter(3290);
  expect((await servedAfter(3319)).certificate).toBe(old.certificate);
  const issued = await servedAfter(3321);
  expect(announced.ca).toBe(old.ca + issued.ca);
  expect(await servedAfter(3321 + 240)).toEqual(issued);
  const renewed = await servedAfter(3321 + 245);
  expect([renewed.ca, renewed.expiresMs > issued.expiresMs]).toEqual([issued.ca, true]);
});

// Not among the shared cases: a real member that is frozen still receives writes into its socket.
test('after a repair, members with lost writes cannot rejoin until their PVCs are deleted', async () => {
  const db = new Database(world, await newNamespace(world));
  const { primary } = await (await db.create({ members: 3 })).ready();
  const freeze = (pods: string[], isFrozen: boolean) =>
    Promise.all(pods.map((pod) => world.freeze(db.namespace, pod, isFrozen)));
  await db.at(primary, (run) => db.insert(run, 1));
  await freeze(['shop-2'], true);
  await db.at(primary, (run) => db.insert(run, 2));
  await freeze(['shop-0', 'shop-1'], true);
  await freeze(['shop-2'], false);
  const { message } = await db.says(/^NoMajority: .*continue from shop-2/);
  const [, key = '', token] = /--overwrite (\S+)=(\S+)`$/.exec(message) ?? [];
  await db.change({}, { annotations: { [key]: token } });
  await db.says(/^Waiting: shop-0 does not respond/);

  await freeze(['shop-0', 'shop-1'], false);
  const stalled = await db.says(/^ResyncRequired: shop-0, shop-1 cannot rejoin/, 'Stalled');
  expect(stalled).toMatchObject({ primary: 'shop-2', votes: '0:0 1:0 2:1' });
  await db.deleteAsAdvised(stalled.message);
  expect((await db.ready()).votes).toBe('0:1 1:1 2:1');
  expect(await db.rows()).toEqual([1]);
  await db.delete();
});

test.each([
  [{ spec: { members: 3, arbiters: 1 } }, 'requires 2, 4 or 6 members'],
  [{ metadata: { name: 'a.b' } }, 'the name is used in host names'],
  [{ spec: { users: [{ name: 'A b', roles: [] }] } }, 'spec.users[0].name'],
])('the MongoDB kind rejects the spec %j', async (object, words) => {
  await expect(admit(mongodbs, object)).rejects.toThrow(words);
});
