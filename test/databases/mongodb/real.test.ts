// `npm run mongodb`: the same answers and cases with real members in pods. It needs a mongod, on
// the PATH or named by MONGOD. Without CASES=all only the first case runs. The upgrade also
// needs MONGOD_7_0 and MONGOD_8_0, and MONGOD has to be 8.3 then.
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { connectToPod, namespaces, nodes } from 'ordinalset';
import {
  breakObject,
  heal,
  startControlPlane,
  startOperator,
  type StartedOperator,
} from 'ordinalset/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { mongodbOperator } from '../../../operators/mongodb/mongodb-operator.ts';
import { PORT } from '../../../operators/mongodb/names.ts';
import { gaugesIn } from '../gauges.ts';
import {
  recoverMongodb,
  restartMembers,
  restoreExpiredMongodb,
  secureRunningMongodb,
} from '../mongodb-stories.ts';
import { GUIDE_USERS, VerifyingClient } from '../verifying-client.ts';
import { checkAnswers } from './answers.ts';
import { cases } from './cases.ts';
import { Database, newNamespace, type Spec, type World } from './world.ts';

const onPath = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, 'mongod'));
const mongod = process.env['MONGOD'] ?? onPath.find((path) => existsSync(path));
if (mongod === undefined) throw new Error('there is no mongod: put it on the PATH, or set MONGOD');

/** Its libraries lie beside the folder of the program. */
const installation = (program: string) => ({
  name: 'programs',
  hostPath: { path: dirname(dirname(realpathSync(program))) },
});
const container = {
  name: 'mongod',
  env: [
    { name: 'PATH', value: '/tmp/programs/bin:/usr/bin:/bin' },
    { name: 'HOME', value: '/data/db' },
  ],
  volumeMounts: [{ name: 'programs', mountPath: '/tmp/programs', readOnly: true }],
};
const spec: Spec = {
  image: 'host',
  storage: '2Gi',
  args: [
    '--wiredTigerCacheSizeGB=0.25',
    '--setParameter=shutdownTimeoutMillisForSignaledShutdown=500',
  ],
  template: { spec: { volumes: [installation(mongod)], containers: [container] } },
};

let world: World;
let operator: StartedOperator;

beforeAll(async () => {
  const plane = await startControlPlane({
    nodes: 3,
    images: 'host',
    runtime: 'sandbox',
    controllers: '*,-mongodb',
  });
  world = {
    plane,
    isReal: true,
    spec,
    connect: (namespace, pod, signal) =>
      connectToPod(plane.connection, { namespace, pod, port: PORT, signal }),
    freeze: (namespace, pod, freeze) =>
      freeze
        ? breakObject(plane, `pod/${pod}`, { namespace, freeze })
        : heal(plane, `pod/${pod}`, { namespace }),
  };
  operator = await startOperator(plane, mongodbOperator, { metricsAddress: '127.0.0.1:0' });
});
afterAll(async () => {
  try {
    await operator.stop();
  } finally {
    await world.plane.stop();
  }
});

async function runCase(run: (typeof cases)[string] | undefined): Promise<void> {
  const db = new Database(world, await newNamespace(world));
  try {
    await run?.(db, world);
  } finally {
    await db.client.resource(namespaces).delete({ name: db.namespace });
  }
}

const [first, ...others] = Object.entries(cases);

// Side by side: both mostly wait.
test(`the real server answers as the model does; ${first?.[0]}`, async () => {
  await Promise.all([checkAnswers(world), runCase(first?.[1])]);
});

const siteOf = ({ namespace }: Database) => ({ ...world.plane, namespace, nodeImage: 'host' });
const PROGRAMS = {
  '7.0': process.env['MONGOD_7_0'],
  '8.0': process.env['MONGOD_8_0'],
  '8.3': mongod,
};

function inVersion(version: keyof typeof PROGRAMS): Spec {
  const volumes = [installation(PROGRAMS[version] ?? '')];
  return { version, template: { spec: { volumes, containers: [container] } } };
}

async function upgrade(db: Database): Promise<void> {
  const { uri } = await (
    await db.create({ ...inVersion('7.0'), tls: {}, users: GUIDE_USERS })
  ).ready();
  const client = await new VerifyingClient(siteOf(db)).start('mongodb', uri);
  const smoothly = await client.comparedWith(() => restartMembers(db));
  const uids = async () => (await db.pods()).map(({ metadata }) => metadata.uid);
  const expectRefusal = async (version: keyof typeof PROGRAMS) => {
    const before = await uids();
    await db.change(inVersion(version));
    await db.says(new RegExp(`^IncompatibleVersion: MongoDB ${version} cannot open`), 'Stalled');
    await client.untilWriting();
    expect(await uids()).toEqual(before);
  };
  const changeTo = (version: keyof typeof PROGRAMS, fcv: string, fields: Spec = {}) =>
    smoothly(`version ${version} with the FCV ${fcv}`, async () => {
      await db.change({ ...inVersion(version), ...fields });
      expect((await db.ready()).fcv).toBe(fcv);
      for (const pod of ['shop-0', 'shop-1', 'shop-2']) {
        const info = await db.at(pod, (run) => run<{ version: string }>({ buildInfo: 1 }));
        expect(info.version.slice(0, 3)).toBe(version);
      }
    });
  await expectRefusal('8.3');
  await changeTo('8.0', '7.0');
  await changeTo('7.0', '7.0');
  await changeTo('8.0', '8.0', { featureCompatibilityVersion: '8.0' });
  await expectRefusal('7.0');
  await changeTo('8.3', '8.3', { featureCompatibilityVersion: '8.3' });
  await changeTo('8.0', '8.0', { featureCompatibilityVersion: '8.0' });
  await client.expectAllIn(() => db.rows());
}

async function exportMetrics(db: Database): Promise<void> {
  await (
    await db.create({ members: 2, tls: {}, backup: { request: 'first', schedule: '0 0 1 1 *' } })
  ).ready();
  await db.says(/latest snapshot is shop-first/, 'BackedUp');
  const labels = `kind="MongoDB",namespace="${db.namespace}",name="shop"`;
  const scrape = async () => await (await fetch(`${operator.metricsUrl}/metrics`)).text();
  const { valueOf, daysFromNow } = gaugesIn(await scrape(), labels);
  expect(valueOf('status_condition', ',condition="Ready",reason="Ready"')).toBe(1);
  expect(valueOf('member_up', ',member="shop-0",state="PRIMARY"')).toBe(1);
  expect(valueOf('member_up', ',member="shop-0",state="DOWN"')).toBeNaN();
  expect(valueOf('replication_lag_seconds', ',member="shop-1"')).toBeLessThan(60);
  expect(daysFromNow('certificate_expiry')).toBeCloseTo(365, 1);
  expect(daysFromNow('last_snapshot')).toBeCloseTo(0, 1);
  expect(daysFromNow('snapshot_due')).toBeGreaterThan(0);
  await db.delete();
  await expect.poll(scrape).not.toContain(labels);
}

async function spreadOverZones(db: Database): Promise<void> {
  // Without regard to zones, the scheduler would take the first two nodes.
  for (const [index, zone] of ['a', 'a', 'b'].entries()) {
    const body = { metadata: { labels: { 'topology.kubernetes.io/zone': zone } } };
    await db.client.resource(nodes).patch({ name: `ordinal-${index}` }, { type: 'merge', body });
  }
  await (await db.create({ members: 2 })).ready();
  expect((await db.pods()).filter((pod) => pod.spec?.nodeName === 'ordinal-2')).toHaveLength(1);
}

describe.runIf(process.env['CASES'] === 'all')('with real members', () => {
  test.each(others)('%s', (_, run) => runCase(run));
  test('the members are scheduled across zones', () => runCase(spreadOverZones));
  test('the operator exports metrics for a MongoDB until it is deleted', () =>
    runCase(exportMetrics));

  test.each([
    ['restores in place bring back its identity', recoverMongodb],
    ['a backup with an expired certificate is restored', restoreExpiredMongodb],
    ['TLS, the certificates and the keyfile change under a writer', secureRunningMongodb],
  ])('%s', async (_, story) => {
    const directory = mkdtempSync(join(tmpdir(), 'ordinal-mongodb-'));
    await runCase((db) => story(db, siteOf(db), directory)).finally(() =>
      rmSync(directory, { recursive: true }),
    );
  });

  test.runIf(PROGRAMS['7.0'] && PROGRAMS['8.0'])(
    'upgrades and rollbacks lose no write, and skipping a version is refused',
    () => runCase(upgrade),
  );
});
