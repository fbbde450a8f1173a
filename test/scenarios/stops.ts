// Scenarios of `stopped: true`: a set and three real databases are stopped, backed up and started.
import { expect } from 'vitest';
import { RACKS, Ring } from '../databases/cassandra-ring.ts';
import { deleteWithClaims, TIMEOUT } from './backups.ts';
import {
  endlessHoldUpgradeScenario,
  heldBackUpgradeScenario,
  releaseUpgradeScenario,
  stoppedUpgradeScenario,
} from './controller-upgrade.ts';
import { lateNodesScenario } from './late-nodes.ts';
import { startMongodb } from './mongodb.ts';
import { siteOf } from './operator-guides.ts';
import { moreRows, placedExample, primaryOf, writerPod } from './postgresql.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning } from './test-namespace.ts';
import { TestSet } from './test-set.ts';

const patch = ({ namespace }: Stage, word: string, spec: object) =>
  namespace.kubectl('patch', word, '--type=merge', '-p', JSON.stringify({ spec }));

/** Requires that the tools say "stopped", that no member runs, and that a backup succeeds. */
async function backUpStopped(stage: Stage, word: string, claims: readonly string[]) {
  const { namespace, directory } = stage;
  const isMember = (pod: string) => claims.some((claim) => claim.endsWith(`-${pod}`));
  const reason = 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}';
  await namespace.until(
    `${word} is stopped`,
    async () => (await namespace.kubectl('get', word, '-o', reason)) === 'Stopped',
  );
  await namespace.until('no member has a pod', () => !namespace.podNames().some(isMember));
  expect(await namespace.ordinal('get', word)).toMatch(/stopped/i);
  expect(await namespace.ordinal('why', word)).toContain('stopped');
  await namespace.ordinal('backup', directory, word, ...TIMEOUT);
  expect(namespace.podNames().filter(isMember)).toEqual([]);
  expect(namespace.claimNames()).toEqual(expect.arrayContaining([...claims]));
}

function verify({ cluster, namespace, directory }: Stage, word: string, ...more: string[]) {
  const isolation = cluster.kind === 'real' ? ['--without-isolation'] : [];
  return namespace.ordinal('backup', 'verify', directory, word, ...isolation, ...TIMEOUT, ...more);
}

const stoppedSet: Scenario = {
  name: 'stopped',
  rows: ['Stop all members and keep their volumes'],
  needsImages: true,
  images: ['node'],
  async run(stage) {
    const { cluster, db, namespace, directory } = stage;
    const partition = (at: number) => ({ updateStrategy: { rollingUpdate: { partition: at } } });
    const spec = {
      minAvailable: 'Majority',
      hooks: { leave: { command: ['true'] } },
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    };
    await db.start(3, { spec: { ...spec, ...partition(2) } });
    await db.apply({ version: '2' });
    await db.progress('Held');
    await db.running([0, 1, 2]);
    const claims = namespace.claimNames();

    await db.apply({ version: '3', spec: { stopped: true, replicas: 2 } });
    await namespace.ordinal('rollout', 'status', db.word, ...TIMEOUT);
    await backUpStopped(stage, db.word, claims);
    const why = await namespace.ordinal('why', db.word);
    expect(why).toMatch(/changes wait until the set has started:.*spec\.replicas/s);
    const audit = await namespace.ordinal('audit').catch(String);
    expect(audit).toMatch(/data-db-2 +ordinalset\/db \(stopped\)/);
    await namespace.ordinal('backup', directory, db.word, '--without-snapshots', ...TIMEOUT);
    // Only db-2 had the second version, and nobody has had the third.
    await expect(verify(stage, db.word, '--run', '[ "$VERSION" = 1 ]')).rejects.toThrow(
      /db-1 is ready, and the command succeeded.*the command failed in db-2 /s,
    );
    await verify(stage, db.word, '--run', 'test -s /data/files/rows && [ "$VERSION" != 3 ]');

    const restore = async (...more: string[]) => {
      const args = ['restore', directory, db.word, ...TIMEOUT, ...more, '-n', namespace.name];
      const { code, stderr } = await cluster.api.tryOrdinal(args);
      expect(code, stderr).toBe(0);
      expect(stderr).toContain('OrdinalSet db stays stopped');
      await db.running([]);
    };
    await restore('--in-place', '--discard-previous');
    await db.apply({ spec: { stopped: false } });
    await namespace.until('the scale-down has run', () => !namespace.claim('data-db-2'));
    await db.running([0, 1]);
    await db.expectData([0, 1]);

    await deleteWithClaims(db);
    await restore();
    await patch(stage, db.word, { stopped: false });
    await db.running([0, 1, 2]);
    await db.expectData([0, 1, 2]);
    expect(await db.versions([0, 1, 2])).toEqual(['1', '1', '2']);
  },
};

const stoppedPostgresql: Scenario = {
  name: 'postgresql-stopped',
  changing: /^(?!.*PG_VERSION$)/,
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  images: ['postgresql', 'node'],
  async run(stage) {
    const { namespace } = stage;
    const db = new TestSet(namespace, 'postgresql');
    const { objects, image } = placedExample(namespace);
    await namespace.apply([...objects, writerPod(namespace, image)]);
    await db.running([0, 1, 2]);
    await namespace.until('the writer runs', () => isRunning(namespace.pod('writer')));
    await moreRows(namespace);

    const primary = await primaryOf(namespace);
    const claims = namespace.claimNames();
    await patch(stage, 'oset/postgresql', { stopped: true });
    await backUpStopped(stage, 'oset/postgresql', claims);
    expect(db.stops.at(-3)).toBe(primary);
    await patch(stage, 'oset/postgresql', { stopped: false });
    await db.running([0, 1, 2]);
    const acknowledged = await moreRows(namespace);
    const query = 'psql -h /tmp -U postgres -Atc "select id from ledger"';
    const found = await namespace.shell(await primaryOf(namespace), query, 'postgresql');
    const rows = new Set(found.split('\n'));
    expect(acknowledged.filter((id) => !rows.has(id))).toEqual([]);
  },
};

const stoppedMongodb: Scenario = {
  name: 'mongodb-stopped',
  changing: /./,
  profiles: ['hardened'],
  runsAlone: true,
  needsImages: true,
  images: ['mongodb', 'node'],
  timeoutMs: 1_800_000,
  async run(stage) {
    const { namespace } = stage;
    const shop = await startMongodb(namespace);
    const { primary } = await shop.ready();
    const claims = namespace.claimNames();
    const stopWriting = await shop.write();
    let acknowledged: number[];
    try {
      await namespace.until('rows arrive', async () => (await shop.countIn(primary)) > 20);
      await shop.change({ stopped: true });
      await shop.says(/^Stopped/);
    } finally {
      acknowledged = await stopWriting();
    }
    expect(namespace.stops.at(-3)?.pod).toBe(primary);
    await shop.change({ members: 1 });
    await backUpStopped(stage, 'mongodb/shop', claims);
    const verified = await verify(stage, 'mongodb/shop');
    expect(verified).toContain('shop-2');

    await shop.change({ stopped: false });
    expect((await shop.ready()).votes).toBe('0:1');
    await namespace.until('the scale-down has run', () => namespace.claimNames().length === 1);
    const rows = new Set(await shop.rows());
    expect(acknowledged.length).toBeGreaterThan(0);
    expect(acknowledged.filter((id) => !rows.has(id))).toEqual([]);
  },
};

const stoppedCassandra: Scenario = {
  name: 'cassandra-stopped',
  group: 'operators',
  changing: /./,
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  images: ['cassandra', 'node'],
  timeoutMs: 3_600_000,
  async run(stage) {
    const ring = new Ring(siteOf(stage));
    await ring.create({ racks: RACKS.slice(0, 2), nodes: 2 });
    const { hostIDs } = await ring.ready();
    await ring.createTable(2);
    const claims = stage.namespace.claimNames();
    const acknowledged: number[] = [];
    const insert = (id: number) =>
      ring
        .cql(`INSERT INTO shop.rows (id) VALUES ('row-${id};')`)
        .then(() => acknowledged.push(id));
    for (let id = 0; id < 5; id++) await insert(id);
    // The writes continue until the nodes refuse them.
    const writing = (async () => {
      for (let id = 5; await insert(id).catch(() => false); id++);
    })();
    await ring.change({ stopped: true });
    await Promise.all([writing, ring.says(/^Stopped/)]);
    await backUpStopped(stage, 'cassandra/shop', claims);
    // A stopped Cassandra may be deleted, so this field does not wait.
    for (const whenDeleted of ['Delete', 'Retain']) {
      await ring.change({ whenDeleted });
      const isOwned = (name: string) => !!stage.namespace.claim(name)?.metadata.ownerReferences;
      await stage.namespace.until(`the PVCs follow ${whenDeleted}`, () =>
        claims.every((name) => isOwned(name) === (whenDeleted === 'Delete')),
      );
    }

    await ring.change({ stopped: false });
    expect((await ring.ready()).hostIDs).toEqual(hostIDs);
    expect(await ring.rows()).toEqual(expect.arrayContaining(acknowledged));
  },
};

export const stopScenarios = [
  stoppedSet,
  stoppedPostgresql,
  stoppedMongodb,
  stoppedCassandra,
  releaseUpgradeScenario,
  stoppedUpgradeScenario,
  heldBackUpgradeScenario,
  endlessHoldUpgradeScenario,
  lateNodesScenario,
];
