// The operator of MongoDB against the model of replica sets, with the rights of its manifests.
import { keepSnapshots, systemClock, volumeSnapshots } from 'ordinalset';
import { admit, startOperator, type StartedOperator } from 'ordinalset/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mongodbs } from '../../operators/mongodb/mongodb-kind.ts';
import { mongodbOperatorWith } from '../../operators/mongodb/mongodb-operator.ts';
import { setOf } from '../../operators/mongodb/objects.ts';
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
    busyMs: 50,
    answerMs: 60_000,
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

test('the model answers as the real server does', () => checkAnswers(world));

test.each(Object.entries(cases))('%s', async (_, run) => {
  const db = new Database(world, await newNamespace(world));
  await run(db, world);
  await db.client.resource(mongodbs).deleteCollection({ namespace: db.namespace });
});

test('snapshots follow their schedule, and only old ones of it are removed', async () => {
  const [namespace, { client }] = [await newNamespace(world), world.plane];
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
    for (const one of items) await api.updateStatus({ ...one, status: { readyToUse: true } });
    return { said, names: items.map(({ metadata }) => metadata.name) };
  };
  expect((await after(0)).names).toEqual(['a-mine']);
  expect(await after(0)).toEqual({ said: 'the last is a-mine', names: ['a-mine'] });
  await after(2);
  const { names } = await after(4);
  expect(names).toHaveLength(3);
  expect((await after(0)).names).toEqual(names.slice(1));
  expect((await after(0, 'often')).said).toMatchObject({ reason: 'InvalidSpec' });
});

test('the order of keys in a template restarts nobody', () => {
  const textOf = (template: object) =>
    JSON.stringify(setOf(mongodbs.object({ name: 'a' }, { template }), [0]));
  expect(textOf({ spec: {}, metadata: {} })).toBe(textOf({ metadata: {}, spec: {} }));
});

test.each([
  [{ spec: { members: 3, arbiters: 1 } }, 'it is for 2, 4 or 6 members'],
  [{ metadata: { name: 'a.b' } }, 'its name is that of hosts'],
  [{ spec: { users: [{ name: 'A b', roles: [] }] } }, 'spec.users[0].name'],
])('the kind refuses %j', async (object, words) => {
  await expect(admit(mongodbs, object)).rejects.toThrow(words);
});
