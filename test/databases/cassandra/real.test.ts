// `npm run cassandra`: the operator with real Cassandra, under a writer at QUORUM, with the server
// killed in between. `-- --mode short` leaves out what restarts all nodes.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Cassandra } from '../../../operators/cassandra/cassandra-kind.ts';
import { bundleProgram } from '../../../scripts/bundle-program.mjs';
import { noPods, ordinal, TestServer } from '../../e2e/support/server.ts';
import { until } from '../../e2e/support/until.ts';
import { cassandraImage, noCassandra } from './cassandra-image.ts';

const isShort = process.env['MODE'] === 'short';
const OLD = '5.0.8';
const NEW = '5.0.9';
const refusal = noPods ?? noCassandra();
if (refusal) process.stderr.write(`skipped: real Cassandra: ${refusal}\n`);

const server = new TestServer();
// Whole SSTables would be sent past the limit that gives time to take a decommission back.
const config = {
  stream_entire_sstables: false,
  num_tokens: 4,
  commitlog_segment_size: '8MiB',
  concurrent_compactors: 1,
};
const spec = {
  version: isShort ? NEW : OLD,
  racks: ['a', 'b', 'c'],
  nodes: 3,
  storage: '1Gi',
  // For a small machine.
  resources: { requests: { memory: '768Mi' } },
  minReadySeconds: 3,
  config,
  jvmOptions: ['ring_delay_ms=4000', 'gossip_settle_min_wait_ms=1000', 'superuser_setup_delay_ms=0']
    .concat('broadcast_interval_ms=2000', 'gossip_settle_poll_success_required=1')
    .map((option) => `-Dcassandra.${option}`),
};

async function command(...args: string[]): Promise<string> {
  const env = {
    ...server.environment,
    XDG_DATA_HOME: join(server.environment['HOME'] ?? '', 'data'),
  };
  const { code, stdout, stderr } = await ordinal(args, { env, timeoutMs: 600_000 });
  expect({ args, stderr, code }).toMatchObject({ code: 0 });
  return stdout;
}

const read = async (name = 'shop') =>
  JSON.parse(await server.kubectl('get', 'cassandra', name, '-o', 'json')) as Cassandra;
const change = (fields: object) =>
  server.kubectl('patch', 'cassandra/shop', '--type=merge', '-p', JSON.stringify({ spec: fields }));
const exec = async (pod: string, words: string[], stdin = '') => {
  const result = await server.run(['exec', '-i', pod, '--', ...words], {
    stdin,
    timeoutMs: 300_000,
  });
  if (result.code !== 0) throw new Error(`${words[0]} in ${pod}: ${result.stdout}${result.stderr}`);
  return result.stdout;
};

const AT_REST = /^Ready: .*Maintained: /;
let lastSaid = '';
/** Until the conditions are so, as `REASON: MESSAGE; REASON: MESSAGE`. */
async function untilSays(wanted: RegExp, name = 'shop'): Promise<Cassandra> {
  const look = async () => {
    const cassandra = await read(name);
    const { conditions = [] } = cassandra.status ?? {};
    const said = conditions.map(({ reason, message }) => `${reason}: ${message}`).join('; ');
    if (said !== lastSaid)
      process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${name} ${said}\n`);
    lastSaid = said;
    const isNew = conditions[0]?.observedGeneration === cassandra.metadata.generation;
    return isNew && wanted.test(said) ? cassandra : undefined;
  };
  return await until(`${name} says ${wanted}`, look, {
    seconds: 900,
    everyMs: 1500,
    show: () => server.log,
  });
}

async function untilLogs(pod: string, text: string): Promise<void> {
  const has = async () => (await server.run(['logs', pod])).stdout.includes(text);
  await until(`${pod} logs "${text}"`, has, { seconds: 600, everyMs: 1000 });
}

async function killServer(): Promise<void> {
  await server.kill();
  await server.start();
}

/** The words of the writer's program, with what the Secrets say. */
async function writer(verb: string, host: string, login = {}): Promise<string[]> {
  const secret = async (name: string, key: string) =>
    Buffer.from(
      await server.field(`secret ${host}-${name}`, `{.data.${key}}`),
      'base64',
    ).toString();
  const username = await secret('superuser', 'username');
  const password = await secret('superuser', 'password');
  const access = { host, username, password, ca: await secret('tls', 'ca\\.crt'), ...login };
  return [process.execPath, '/program/writer.mjs', verb, JSON.stringify(access)];
}

const keysIn = (text: string) => text.split(/(?<=;)/).filter((key) => key !== '');
const cql = async (statements: string[], host = 'shop') =>
  keysIn(await exec('writer', await writer('run', host), statements.join('\n')));
const acknowledged = async () => keysIn(await exec('writer', ['cat', '/tmp/acknowledged']));

async function expectRows(keys: readonly string[], table: string, host = 'shop'): Promise<void> {
  const found = new Set(await cql([`SELECT id FROM ${table}`], host));
  expect(keys.filter((key) => !found.has(key))).toEqual([]);
  process.stderr.write(`${host}: all ${keys.length} acknowledged rows are in ${table}\n`);
}

/** The ring has these nodes, up and normal, and no others. */
async function expectRing({ metadata, status }: Cassandra, count: number): Promise<void> {
  const text = await exec(`${metadata.name}-b-0`, ['nodetool', 'status']);
  const ring = [...text.matchAll(/^([UD]\w) .* ([-0-9a-f]{36}) /gm)].map(
    ([, state, id]) => `${state} ${id}`,
  );
  expect(ring.toSorted()).toEqual(
    Object.values(status?.hostIDs ?? {})
      .map((id) => `UN ${id}`)
      .toSorted(),
  );
  expect(ring).toHaveLength(count);
}

const uidOf = (object: string) => server.field(object, '{.metadata.uid}');
/** They have one copy, so that data that are not handed over are missed. */
const singles = Array.from({ length: 200 }, (_, at) => `row-${at};`);
const keyspace = (name: string, copies: number) =>
  `CREATE KEYSPACE ${name} WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': ${copies}}`;

async function startWriter(): Promise<void> {
  const file = await bundleProgram('test/databases/cassandra/writer.ts');
  const data = { 'writer.mjs': readFileSync(file, 'utf8') };
  rmSync(file);
  await server.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'writer' }, data });
  const volumeMounts = [{ name: 'program', mountPath: '/program' }];
  const container = {
    name: 'main',
    image: 'host',
    command: await writer('write', 'shop'),
    volumeMounts,
  };
  const volumes = [{ name: 'program', configMap: { name: 'writer' } }];
  const pod = { containers: [container], volumes, terminationGracePeriodSeconds: 0 };
  await server.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'writer' }, spec: pod });
  await server.kubectl('wait', '--for=condition=Ready', 'pod/writer');
}

describe.skipIf(refusal)('real Cassandra', () => {
  const backups = mkdtempSync(join(tmpdir(), 'ordinal-cassandra-'));
  let written = 0;
  beforeAll(async () => {
    await server.start();
    for (const version of new Set([spec.version, NEW])) {
      await command('image', 'load', await cassandraImage(version), '--data-dir', server.dataDir);
    }
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') return void process.stderr.write(await command('why'));
    // It has gone on writing, and nothing is lost.
    await until('more rows', async () => (await acknowledged().catch(() => [])).length > written, {
      seconds: 120,
    });
    const keys = await acknowledged();
    await expectRows(keys, 'shop.orders');
    written = keys.length;
  });
  afterAll(async () => {
    rmSync(backups, { recursive: true, force: true });
    await server.down('--now');
    await server.dispose();
  });

  test('a ring with three racks is created, with its own superuser and TLS', async () => {
    const kind = { apiVersion: 'databases.ordinal.dev/v1alpha1', kind: 'Cassandra' };
    await server.apply({ ...kind, metadata: { name: 'shop' }, spec });
    await expectRing(await untilSays(AT_REST), 3);
    await startWriter();
    await cql([
      keyspace('shop', 3),
      'CREATE TABLE shop.orders (id text PRIMARY KEY)',
      keyspace('single', 1),
      'CREATE TABLE single.rows (id text PRIMARY KEY, ballast blob)',
    ]);
    // As drivers do: a node that is just making a table acknowledges writes to it and drops them.
    const agrees = async () => {
      const text = await exec('shop-a-0', ['nodetool', 'describecluster']);
      return /Schema versions:\s+[-0-9a-f]{36}: \[[^,\]]+,[^,\]]+,[^,\]]+\]/.test(text);
    };
    await until('all nodes have the tables', agrees, { seconds: 300 });
    await exec('writer', ['touch', '/tmp/acknowledged']);
    await cql(
      singles.map(
        (key) =>
          `INSERT INTO single.rows (id, ballast) VALUES ('${key}', 0x${randomBytes(isShort ? 1 : 100_000).toString('hex')})`,
      ),
    );
    await expectRows(singles, 'single.rows');
    const known = await writer('run', 'shop', { username: 'cassandra', password: 'cassandra' });
    await expect(exec('writer', known, 'LIST ROLES')).rejects.toThrow(
      /not permitted to log in|incorrect/,
    );
  });

  test('scaling up and its cleanup finish although the server is killed', async () => {
    await change({ nodes: 4 });
    await untilLogs('shop-a-1', 'JOINING');
    await killServer();
    await untilSays(/nodetool cleanup/);
    await expectRing(await untilSays(AT_REST), 4);
    await expectRows(singles, 'single.rows');
  });

  test.skipIf(isShort)(
    'a decommission that is reverted half-way keeps the node and its data',
    async () => {
      const before = await read();
      const claim = await uidOf('pvc data-shop-a-1');
      await exec('shop-a-1', ['nodetool', 'setstreamthroughput', '1']);
      await change({ nodes: 3 });
      await untilLogs('shop-a-1', 'streaming data to other nodes');
      await change({ nodes: 4 });
      const after = await untilSays(AT_REST);
      await expectRing(after, 4);
      expect(after.status?.hostIDs).toEqual(before.status?.hostIDs);
      expect(await uidOf('pvc data-shop-a-1')).toBe(claim);
      await expectRows(singles, 'single.rows');
    },
  );

  test('scaling down finishes although the server is killed, and stops at the replication factor', async () => {
    await change({ nodes: 3 });
    await untilLogs('shop-a-1', 'LEAVING');
    await killServer();
    await expectRing(await untilSays(AT_REST), 3);
    expect(await server.kubectl('get', 'pvc,pods')).not.toContain('shop-a-1');
    await expectRows(singles, 'single.rows');
    await cql(['DROP KEYSPACE single']);
    await change({ nodes: 2 });
    await untilSays(/^TooFewNodes: shop-c-0 cannot leave: keyspace shop has replication factor 3/);
    await change({ nodes: 3 });
  });

  test('a dead seed that spec.replace lists by host ID is replaced by a node with a new address', async () => {
    const dead = (await read()).status?.hostIDs?.['shop-a-0'];
    const address = await server.field('pod shop-a-0', '{.status.podIP}');
    await command('break', 'pod/shop-a-0', '--freeze');
    await change({ replace: [dead] });
    await untilSays(/^Replacing: shop-a-0 is replacing the node/);
    await untilLogs('shop-a-0', 'Gathering node replacement information');
    await killServer();
    const after = await untilSays(AT_REST);
    await expectRing(after, 3);
    expect(Object.values(after.status?.hostIDs ?? {})).not.toContain(dead);
    expect(await server.field('pod shop-a-0', '{.status.podIP}')).not.toBe(address);
  });

  test.skipIf(isShort)(
    'the rollout of a broken configuration stops at the first node, and a corrected spec completes it',
    async () => {
      const others = () => Promise.all(['pod shop-b-0', 'pod shop-c-0'].map(uidOf));
      const before = await others();
      await change({ config: { concurrent_raeds: 16 } });
      await untilSays(/^NodeFails: shop-a-0 .*concurrent_raeds/);
      // Between two crashes the container runs, and `why` reports its readiness probe instead.
      const why = () => command('why', 'cassandra/shop');
      await expect.poll(why, { timeout: 60_000, interval: 1000 }).toContain('concurrent_raeds');
      expect(await others()).toEqual(before);
      await change({ config: { concurrent_raeds: null, concurrent_reads: 16 }, version: NEW });
      await untilSays(/shop-b-0/);
      await killServer();
      await untilSays(/nodetool upgradesstables/);
      expect((await untilSays(AT_REST)).status?.version).toBe(NEW);
      for (const rack of spec.racks) {
        const log = await server.kubectl('logs', `shop-${rack}-0`);
        expect(log).toContain(`Cassandra version: ${NEW}`);
        expect(log).toContain('concurrent_reads=16');
      }
    },
  );

  test.skipIf(isShort)('the operator takes snapshots, and runs repairs on a schedule', async () => {
    await change({ snapshots: ['monday'], repairSchedule: '@every 1s' });
    await untilSays(/Working/);
    await change({ repairSchedule: '' });
    expect((await untilSays(AT_REST)).status?.lastRepairTime).toBeDefined();
    expect(await server.kubectl('logs', 'shop-c-0')).toMatch(/Repair command #\d+ finished/);
    expect(await exec('shop-c-0', ['nodetool', 'listsnapshots'])).toMatch(/monday +shop +orders/);
  });

  test.skipIf(isShort)('a backup is restored into another name, as a ring of its own', async () => {
    const keys = await acknowledged();
    await command('backup', backups, 'cassandra/shop');
    await command('restore', backups, 'cassandra/shop', '--new-name', 'copy');
    await untilSays(AT_REST, 'copy');
    await expectRows(keys, 'shop.orders', 'copy');
    await cql(["INSERT INTO shop.orders (id) VALUES ('row-999999999;')"], 'copy');
    expect(await cql(['SELECT id FROM shop.orders'])).not.toContain('row-999999999;');
    for (const name of ['shop', 'copy']) {
      const ring = await exec(`${name}-a-0`, ['nodetool', 'status']);
      const own = await server.field(
        `pods -l databases.ordinal.dev/cassandra=${name}`,
        '{..status.podIP}',
      );
      expect(ring.match(/(?<=^[UD]\w +)\S+/gm)?.toSorted()).toEqual(own.split(' ').toSorted());
    }
  });
});
