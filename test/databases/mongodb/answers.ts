// What members answer, without an operator. The model and the real server must both say this.
import { ordinalSets, secrets, services } from 'ordinalset';
import { expect } from 'vitest';
import {
  hasOplogEntry,
  readReport,
  replicaSetIdIn,
} from '../../../operators/mongodb/member-report.ts';
import { mongodbs } from '../../../operators/mongodb/mongodb-kind.ts';
import { hostOf } from '../../../operators/mongodb/names.ts';
import { buildService, buildMongodbSet } from '../../../operators/mongodb/objects.ts';
import { LATEST_VARIANT } from '../../../operators/mongodb/pod-template.ts';
import {
  commandRunnerFor,
  type Document,
  type RunCommand,
} from '../../../operators/mongodb/session.ts';
import { atMember, newNamespace, type World } from './world.ts';

const KEY = 'aKeyOfTheMembers';
const LONG = { timeout: 100_000, interval: 200 };
const codeOf = (answer: Promise<unknown>) =>
  answer.then(
    () => 0,
    (error: Error & { code?: number }) => error.code ?? error.message,
  );

async function bareMembers(world: World) {
  const namespace = await newNamespace(world);
  const { client } = world.plane;
  const mongodb = mongodbs.object({ namespace, name: 'bare' }, { ...world.spec, storage: '1Gi' });
  const keyfile = { metadata: { namespace, name: 'bare-member-keys' }, stringData: { key: KEY } };
  await client.resource(secrets).create({ apiVersion: 'v1', kind: 'Secret', ...keyfile });
  const service = { ...buildService(mongodb), metadata: { namespace, name: 'bare' } };
  await client.resource(services).create({ apiVersion: 'v1', kind: 'Service', ...service });
  await client
    .resource(ordinalSets)
    .create(buildMongodbSet(mongodb, { ordinals: [0, 1, 2], variant: LATEST_VARIANT }));
  const at = <T>(ordinal: number, act: (run: RunCommand) => Promise<T>, key = KEY) =>
    atMember(world, { namespace, pod: `bare-${ordinal}`, login: [key] }, act);
  const becomes = (ordinal: number, state: string) =>
    expect.poll(async () => (await at(ordinal, readReport)).state, LONG).toBe(state);
  const member = (_id: number, more: object = {}) => ({ _id, host: hostOf(mongodb, _id), ...more });
  const answers = async (code: number, ordinal: number, command: Document) => {
    const said = await codeOf(at(ordinal, (run) => run(command)));
    expect(said, JSON.stringify(command).replaceAll(/\.bare\.[^"]*|,"protocolV.*/g, '')).toBe(code);
  };
  const reconfig = async (members: object[], step = 1) => {
    const { config } = await at(0, readReport);
    const version = (config?.version ?? 0) + step;
    return { replSetReconfig: { ...config, term: undefined, version, members } };
  };
  await Promise.all([0, 1, 2].map((ordinal) => becomes(ordinal, 'STARTUP')));
  return { namespace, at, becomes, member, answers, reconfig };
}

type Members = Awaited<ReturnType<typeof bareMembers>>;
const SILENT = { votes: 0, priority: 0 };
const STEP_DOWN = { replSetStepDown: 60, secondaryCatchUpPeriodSecs: 1 };

async function alone(world: World, { namespace, at, becomes, member, answers }: Members) {
  const stranger = await world.connect(namespace, 'bare-0', AbortSignal.timeout(60_000));
  const ask = commandRunnerFor(stranger);
  expect(await ask({ hello: 1 })).toMatchObject({ isWritablePrimary: false, secondary: false });
  expect(await codeOf(ask({ fsync: 1 }))).toBe(13);
  stranger.destroy();
  expect(await codeOf(at(0, readReport, 'anotherKey'))).toBe(18);
  await answers(59, 0, { nothing: 1 });
  await answers(94, 0, { replSetGetStatus: 1 });
  await answers(94, 0, { replSetGetConfig: 1 });
  const initiate = (one: object) => ({
    replSetInitiate: { _id: 'rs0', version: 1, members: [one] },
  });
  await answers(93, 0, initiate(member(1)));
  await answers(0, 0, initiate(member(0)));
  await answers(23, 0, initiate(member(0)));
  await becomes(0, 'PRIMARY');
  const hello = await at(0, (run) => run({ hello: 1 }));
  expect(hello).toMatchObject({ isWritablePrimary: true, setName: 'rs0' });
  await answers(262, 0, STEP_DOWN);
  await answers(31, 0, { createUser: 'a', pwd: 'b', roles: [{ role: 'none', db: 'admin' }] });
  await answers(0, 0, { createUser: 'a', pwd: 'b', roles: [] });
  await answers(51_003, 0, { createUser: 'a', pwd: 'b', roles: [] });
}

async function together({ at, becomes, member, answers, reconfig }: Members) {
  const first = member(0);
  const arbiter = member(2, { arbiterOnly: true, priority: 0 });
  await answers(103, 0, await reconfig([first], 0));
  await answers(93, 0, await reconfig([first, member(1, { votes: 0 })]));
  await answers(93, 0, await reconfig([first, member(1, { hidden: true })]));
  await answers(93, 0, await reconfig([first, member(1, { secondaryDelaySecs: 9 })]));
  await answers(103, 0, await reconfig([{ ...first, _id: 5 }]));
  await answers(103, 0, await reconfig([member(0, { priority: 0 }), member(1)]));
  await answers(103, 0, await reconfig([first, arbiter]));
  await answers(0, 0, { setDefaultRWConcern: 1, defaultWriteConcern: { w: 'majority' } });
  await answers(0, 0, await reconfig([first, member(1, SILENT), arbiter]));
  await Promise.all([becomes(1, 'SECONDARY'), becomes(2, 'ARBITER')]);
  const primary = await at(0, readReport);
  const secondary = await at(1, readReport);
  expect(replicaSetIdIn(secondary)).toMatch(/^[0-9a-f]{24}$/);
  expect(replicaSetIdIn(secondary)).toBe(replicaSetIdIn(primary));
  const entry = secondary.lastWrite ?? expect.fail('the secondary has no oplog');
  expect(await at(0, (run) => hasOplogEntry(run, entry))).toBe(true);
  expect(await at(0, (run) => hasOplogEntry(run, { ...entry, t: 99 }))).toBe(false);
  await answers(10_107, 1, await reconfig([first]));
  await answers(10_107, 1, STEP_DOWN);
  await answers(10_107, 1, { insert: 'rows', documents: [{}] });
  await answers(10_107, 1, { replSetGetConfig: 1, commitmentStatus: true });
  await answers(103, 0, await reconfig([first, member(1), arbiter]));
  await answers(0, 0, await reconfig([first, member(1, { priority: 0 }), arbiter]));
  await answers(0, 0, await reconfig([first, member(1), arbiter]));
  await answers(103, 0, await reconfig([first]));
  await answers(0, 0, await reconfig([first, member(1)]));
  await becomes(2, 'REMOVED');
  await answers(93, 2, { replSetGetStatus: 1 });
  await answers(0, 0, { ...STEP_DOWN, secondaryCatchUpPeriodSecs: 20 });
  await becomes(1, 'PRIMARY');
  const forced = await reconfig([first, member(1, SILENT)], 0);
  await answers(0, 1, { ...(await reconfig([member(0, SILENT), member(1)], 0)), force: true });
  expect((await at(1, readReport)).config?.version).toBeGreaterThan(
    forced.replSetReconfig.version + 999,
  );
}

export async function checkAnswers(world: World): Promise<void> {
  const members = await bareMembers(world);
  await alone(world, members);
  await together(members);
  await world.plane.client
    .resource(ordinalSets)
    .delete({ namespace: members.namespace, name: 'bare' });
}
