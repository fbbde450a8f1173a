// An application as people run it: PostgreSQL, Redis, a Deployment with files, and a CronJob. It
// gets the printed schedule, and its programs are asked for their rows after each way back.
import { join } from 'node:path';
import { expect } from 'vitest';
import { STOCK_DATABASES } from '../rows/stock-databases.ts';
import { TIMEOUT } from './backups.ts';
import { hardening } from './profiles.ts';
import { resticStorage } from './restic-storage.ts';
import { withoutLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { headlessService, manifestOf, sized, withMemory } from './test-set.ts';

const { postgres, redis } = STOCK_DATABASES;
const PSQL = 'psql -h 127.0.0.1 -U postgres -qAt -c';
const ROWS = 5000;

function manifestsOf(namespace: TestNamespace): object[] {
  const securityContext = {
    ...hardening(namespace.profile).pod.securityContext,
    runAsUser: 999,
    runAsGroup: 999,
    fsGroup: 999,
    fsGroupChangePolicy: 'OnRootMismatch',
  };
  const serverOf = ({ image, port }: typeof redis) => ({
    image,
    readinessProbe: { tcpSocket: { port }, periodSeconds: 2 },
    ...withMemory('512Mi'),
  });
  const common = { spec: { replicas: 1 }, pod: { securityContext } };
  // Only the link pg_wal shows that the log is on the second PVC.
  const start = '[ -d $PGDATA ] || initdb -U postgres -X /wal/pg; chmod 700 $PGDATA; exec postgres';
  const db = manifestOf(namespace, 'db', {
    ...common,
    claims: { data: sized('256Mi'), wal: sized('256Mi') },
    container: {
      ...serverOf(postgres),
      command: ['sh', '-c', start],
      env: [{ name: 'PGDATA', value: '/data/pg' }],
    },
  });
  const container = { ...serverOf(redis), command: undefined };
  const cache = manifestOf(namespace, 'cache', { ...common, container });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'files' } }];
  const web = manifestOf(namespace, 'web', { pod: { volumes } }).spec;
  const tidy = manifestOf(namespace, 'tidy', {
    claims: {},
    pod: { restartPolicy: 'Never' },
    container: { command: ['true'] },
  }).spec;
  const object = (apiVersion: string, kind: string, name: string) => ({
    apiVersion,
    kind,
    metadata: { name },
  });
  return [
    ...['db', 'cache'].map((name) => headlessService(name)),
    db,
    cache,
    { ...object('v1', 'PersistentVolumeClaim', 'files'), spec: web.volumeClaimTemplates[0]!.spec },
    {
      ...object('apps/v1', 'Deployment', 'web'),
      spec: { selector: web.selector, template: web.template, strategy: { type: 'Recreate' } },
    },
    {
      ...object('batch/v1', 'CronJob', 'tidy'),
      spec: { schedule: '0 3 29 2 *', jobTemplate: { spec: { template: tidy.template } } },
    },
  ];
}

/** Runs one script in each of the three pods, as soon as they are ready. */
async function inEach(namespace: TestNamespace, scripts: readonly [string, string, string]) {
  const pods = await namespace.until('all three pods are ready', () => {
    const ready = namespace.podNames(isRunning);
    const found = ['db-', 'cache-', 'web-'].map((name) =>
      ready.find((pod) => pod.startsWith(name)),
    );
    return found.every(Boolean) && found;
  });
  return await Promise.all(pods.map((pod, at) => namespace.shell(pod!, scripts[at]!)));
}

const countIn = (namespace: TestNamespace) =>
  inEach(namespace, [
    `${PSQL} 'select count(*) from orders'`,
    'redis-cli -e scard orders',
    'wc -l </data/orders',
  ]);

async function run(stage: Stage): Promise<void> {
  const { cluster, namespace, location, directory } = stage;
  const subject = `namespace/${namespace.name}`;
  const all = [ROWS, ROWS, ROWS].map(String);
  await namespace.apply(manifestsOf(namespace));
  await inEach(namespace, [
    `${PSQL} 'create table orders as select generate_series(1, ${ROWS})'`,
    `redis-cli -e sadd orders $(seq ${ROWS})`,
    `seq ${ROWS} >/data/orders; sync`,
  ]);

  // The cluster has no group snapshots. Each of the two printed remedies gives a complete backup.
  const byHand = ['backup', join(directory, 'by-hand'), 'sts/db', '-n', namespace.name];
  const torn = await cluster.api.tryOrdinal(byHand);
  expect([torn.code, torn.stderr]).toEqual([3, expect.stringContaining('--allow-downtime')]);
  await cluster.api.ordinal([...byHand, '--before', 'pg_dumpall -h 127.0.0.1 >/data/dump.sql']);

  const { variables, inPods } = await resticStorage(cluster, namespace.profile);
  const keys = Object.entries(variables).map(([key, value]) => `--from-literal=${key}=${value}`);
  await namespace.kubectl('create', 'secret', 'generic', 'restic', ...keys);
  // The real cluster does not enforce NetworkPolicies.
  const options =
    '--image=localhost/ordinal:test --restic-secret=restic --allow-downtime --without-isolation --pod-security=restricted';
  const schedule = ['integration', 'backup', inPods(location), subject, ...options.split(' ')];
  const printed = await namespace.ordinal(...schedule);
  stage.afterwards(() =>
    cluster.api.kubectl(['delete', '-f', '-', '--wait=false', '--ignore-not-found'], printed),
  );
  await cluster.api.apply(printed.replaceAll('  concurrencyPolicy:', '  suspend: true\n$&'));
  const cronJob = `--from=cronjob/${namespace.name}-backup`;
  await namespace.kubectl('create', 'job', 'now', cronJob);
  expect(await namespace.jobResult('now', namespace.name, 900)).toMatch(/^1\/ .*verified /s);
  const stopped = namespace.stops.map(({ pod }) => pod);
  expect(stopped.filter((pod) => /^(db|cache|web)-/.test(pod))).toEqual(['db-0']);

  const staging = await stage.otherNamespace();
  await namespace.ordinal(
    'restore',
    location,
    subject,
    '--new-namespace',
    staging.name,
    ...TIMEOUT,
  );
  expect(await countIn(staging)).toEqual(all);

  await inEach(namespace, [
    `${PSQL} 'delete from orders'`,
    'redis-cli -e del orders',
    ': >/data/orders',
  ]);
  await namespace.ordinal('restore', location, subject, '--in-place', ...TIMEOUT);
  expect(await countIn(namespace)).toEqual(all);
}

export const wholeApplicationScenario: Scenario = {
  name: 'whole-application',
  usesRestic: true,
  needsRealCluster: true,
  withoutController: true,
  runsAlone: true,
  profiles: ['hardened'],
  images: ['controller', 'node', postgres.testImage, redis.testImage],
  timeoutMs: 1_800_000,
  run: (stage) => withoutLedger(() => run(stage)),
};
