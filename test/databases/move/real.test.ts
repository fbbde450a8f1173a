// `npm run moves`: real databases go back and forth between two linked clusters while they are
// written to, and the command is killed with SIGKILL again and again. `KILLS=5` for a short run.
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { seededRandom } from '../../../src/core/base/random.ts';
import { follow } from '../../e2e/support/kubectl.ts';
import { pod, shell } from '../../e2e/support/manifests.ts';
import { ordinal, ordinalWords, TestServer } from '../../e2e/support/server.ts';
import { until } from '../../e2e/support/until.ts';
import { PG_ROWS, PG_WRITER, postgresql, zookeeper } from './databases.ts';

/** For each database. */
const KILLS = Number(process.env['KILLS'] ?? 25);

const old = new TestServer('--detach', '--name', 'old');
// ZooKeeper asks to be called back at its address.
const next = new TestServer('--detach', '--name', 'next', '--pod-network', '10.245.0.0/16');
const locks = mkdtempSync(join(tmpdir(), 'ordinal-locks-'));
const other = () => ['--other-kubeconfig', next.ready.kubeconfig];
const say = (text: string) => process.stderr.write(`${text}\n`);

beforeAll(async () => {
  chmodSync(locks, 0o777);
  await Promise.all([old.start(), next.start()]);
  const linked = await ordinal(['link', 'next', ...other()], { env: old.environment });
  expect(linked, linked.stderr).toMatchObject({ code: 0 });
});
afterAll(async () => {
  await Promise.all([old.dispose(), next.dispose()]);
  rmSync(locks, { recursive: true });
});

/** A namespace with a set of three ready members, and a writer that stays in the old cluster. */
async function setUp(namespace: string, given: { set: string; manifest: string; writer: object }) {
  const here = ['-n', namespace];
  await old.kubectl('create', 'namespace', namespace);
  await old.apply(given.manifest, ...here);
  const ready = '--for=jsonpath={.status.readyReplicas}=3';
  const isReady = async () => (await old.run(['wait', given.set, ready, ...here])).code === 0;
  await until('all members are ready', isReady, { seconds: 300 });
  await old.apply(given.writer, ...here);
  const words = ['move', given.set, ...here, '--to', 'next', ...other(), '--timeout', '90s'];
  const acknowledged = async () =>
    (await old.run(['logs', 'writer', ...here])).stdout
      .split('\n')
      .filter((id) => /^\d+$/.test(id));
  await until('it is written to', async () => (await acknowledged()).length > 0, { seconds: 90 });
  return {
    words,
    acknowledged,
    move: (...more: string[]) =>
      ordinal([...words, ...more], { env: old.environment, timeoutMs: 900_000 }),
    /** Standbys may take a moment. */
    expectRows: async (member: string, script: string, ids: readonly string[]) => {
      const missing = async () => {
        const { stdout } = await next.run(['exec', ...here, member, '--', 'sh', '-c', script]);
        const rows = new Set(stdout.split('\n'));
        return ids.filter((id) => !rows.has(id));
      };
      await expect.poll(missing, { timeout: 60_000, interval: 1000 }).toEqual([]);
    },
    remove: () =>
      Promise.all([old, next].map((server) => server.run(['delete', 'namespace', namespace]))),
  };
}

/** What the members on both sides have said last. */
async function logsOf(namespace: string): Promise<string> {
  const asked = [
    ['get', 'pods', '-o', 'wide'],
    ['logs', '-l', 'app=db', '--prefix', '--tail', '60'],
  ].flatMap((words) => [old, next].map((server) => server.run([...words, '-n', namespace])));
  return (await Promise.all(asked)).map(({ stdout }) => stdout).join('');
}

test.for([
  ['postgresql', postgresql],
  ['zookeeper', zookeeper],
] as const)('%s loses no write, and no member runs twice', async ([name, make], { skip }) => {
  const database = make(locks);
  if (!existsSync(database.needs)) skip(`there is no ${database.needs}`);
  const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: database.objects });
  const { words, move, acknowledged, expectRows, remove } = await setUp(name, {
    ...database,
    manifest,
  });
  const random = seededRandom(name.length);
  let kills = 0;
  let passages = 0;
  let isBack = false;
  while (kills < KILLS) {
    const argv = [...ordinalWords, ...words, ...(isBack ? ['--back'] : [])];
    const command = follow(argv, old.environment);
    // Soon after one of its lines: by the clock alone, few kills would meet a stopped member.
    const count = 1 + random.integer(7);
    const lines = () => command.output().trim().split('\n').filter(Boolean);
    const isDue = () => lines().length >= count || command.child.exitCode !== null;
    await until('the command has come so far', isDue, { seconds: 300, everyMs: 5 });
    await sleep(random.integer(random.integer(2) === 0 ? 100 : 1000));
    await command.stop();
    const isKilled = command.child.signalCode === 'SIGKILL';
    if (!isKilled && command.child.exitCode !== 0) {
      throw new Error(command.output() + (await logsOf(name)));
    }
    kills += Number(isKilled);
    passages += lines().filter((line) => line.includes('starts at')).length;
    say(
      `${isBack ? 'back' : 'on  '} ${isKilled ? `kill ${kills} after` : 'ends'}: ${lines().at(-1)}`,
    );
    if (!isKilled || random.integer(5) === 0) isBack = !isBack;
  }
  const moved = await move();
  expect(moved, moved.stdout + moved.stderr).toMatchObject({ code: 0 });
  const before = (await acknowledged()).length;
  const goesOn = async () => (await acknowledged()).length > before;
  await until('it is written to over the link', goesOn, { seconds: 90 });
  const ids = await acknowledged();
  for (const member of ['db-0', 'db-1', 'db-2']) await expectRows(member, database.rows, ids);
  expect(existsSync(join(locks, 'twice'))).toBe(false);
  say(
    `${name}: ${kills} kills, ${passages} passages between them, all ${ids.length} rows are there`,
  );
  await remove();
});

test('moving the Patroni example member by member is refused, and it succeeds with --at-once', async ({
  skip,
}) => {
  if (!existsSync('/usr/bin/patroni')) skip('there is no Patroni');
  const example = readFileSync(
    new URL('../../../examples/postgresql.yaml', import.meta.url),
    'utf8',
  );
  const manifest = example
    .replace(/image: .*/, 'image: host')
    .replace('synchronous_mode:', 'loop_wait: 1\n        synchronous_mode:');
  const env = [
    { name: 'PGHOST', value: 'postgresql' },
    { name: 'PGPASSWORD', value: 'change-me' },
  ];
  const writer = pod('writer', shell(PG_WRITER, { env }));
  const set = 'oset/postgresql';
  const { move, acknowledged, expectRows, remove } = await setUp('patroni', {
    set,
    manifest,
    writer,
  });
  expect((await move()).stderr).toContain('each cluster would get its own leader');
  const moved = await move('--at-once');
  expect(moved, moved.stdout + moved.stderr).toMatchObject({ code: 0 });
  const ids = await acknowledged();
  for (const ordinal of [0, 1, 2]) await expectRows(`postgresql-${ordinal}`, PG_ROWS, ids);
  const primaries = await next.kubectl('get', 'pods', '-A', '-l', 'role=master', '-o', 'name');
  expect(primaries.trim().split('\n')).toHaveLength(1);
  say(`${moved.stdout}patroni: all ${ids.length} rows are there`);
  await remove();
});
