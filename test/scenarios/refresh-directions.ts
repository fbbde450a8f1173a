// A plain PostgreSQL, without Patroni, is refreshed under another name and from another cluster,
// and its replica is cut off from production as the restore advises.
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { TIMEOUT } from './backups.ts';
import { outputOf } from './cluster.ts';
import { paste } from './refreshes.ts';
import { withoutLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { headlessService, sized, TestSet, withMemory } from './test-set.ts';

/** Each replica copies the first member once, and remembers its full name. */
const startScript = (primary: string) => `
if [ -s $PGDATA/PG_VERSION ]; then chmod 700 $PGDATA
elif [ $HOSTNAME = ${primary.split('.')[0]} ]; then
  initdb --no-sync --wal-segsize 1 --username postgres
  echo 'host replication all all trust' >>$PGDATA/pg_hba.conf
else until pg_basebackup -c fast -R -D $PGDATA -h ${primary}; do sleep 1; done
fi
exec postgres -c unix_socket_directories= -c wal_keep_size=16MB -c shared_buffers=16MB`;

const VARIABLES = { PGDATA: '/data/pg', PGHOST: '127.0.0.1', PGUSER: 'postgres' };

const sql = (set: TestSet, query: string, ordinal = 0) =>
  set.shell(ordinal, `psql -qAt -v ON_ERROR_STOP=1 -c "${query}"`);
const rowsOf = (set: TestSet, ordinal = 0) =>
  sql(set, "select string_agg(id, ' ' order by id) from orders", ordinal);

/** Starts a database whose table has one row. */
async function startDatabase(
  namespace: TestNamespace,
  name: string,
  { row, replicas = 1 }: { row: string; replicas?: number },
) {
  const container = {
    image: 'docker.io/library/postgres:17',
    command: ['bash', '-ec', startScript(`${name}-0.${name}.${namespace.name}.svc.cluster.local`)],
    env: Object.entries(VARIABLES).map(([key, value]) => ({ name: key, value })),
    readinessProbe: { exec: { command: ['pg_isready'] }, periodSeconds: 2, timeoutSeconds: 10 },
    ...withMemory('256Mi'),
  };
  const set = new TestSet(namespace, name);
  await namespace.apply([headlessService(name)]);
  await set.apply({
    kind: 'StatefulSet',
    container,
    claims: { data: sized('320Mi') },
    spec: { replicas },
  });
  await set.running(Array.from({ length: replicas }, (_, ordinal) => ordinal));
  await sql(set, `create table orders as select '${row}' as id`);
  return set;
}

/** Restores the last backup of `source` over `target`, in the cluster of `target`. */
function refresh({ location }: Stage, source: TestSet, target: TestSet, ...flags: string[]) {
  const name = source.name === target.name ? [] : ['--new-name', target.name];
  const places = ['-n', source.namespace.name, '--new-namespace', target.namespace.name, ...name];
  return target.namespace.cluster.api.tryOrdinal([
    'restore',
    location,
    source.word,
    ...places,
    '--in-place',
    ...flags,
    ...TIMEOUT,
  ]);
}

async function refreshAndUndo(stage: Stage, production: TestSet, staging: TestSet): Promise<void> {
  const backUp = (set: TestSet) =>
    set.namespace.ordinal('backup', stage.location, set.word, ...TIMEOUT);
  const before = production.identities([0]);
  await backUp(production);
  const output = outputOf(['the refresh'], await refresh(stage, production, staging));
  expect(await rowsOf(staging)).toBe('production');

  await sql(staging, "insert into orders values ('test')");
  await backUp(staging);
  const swapped = await refresh(stage, staging, production);
  expect(`${swapped.code} ${swapped.stderr}`).toMatch(/^1 .*would overwrite its original/s);

  const [, undo = ''] = /To undo this restore, run:\n(.*)/.exec(output) ?? [];
  await paste(staging.namespace.cluster.api, undo);
  expect([await rowsOf(staging), await rowsOf(production)]).toEqual(['staging', 'production']);
  expect(production.identities([0])).toEqual(before);
}

async function underOtherName(stage: Stage): Promise<void> {
  const other = await stage.otherNamespace('staging');
  const [production, staging] = await Promise.all([
    startDatabase(stage.namespace, 'shop-pg', { row: 'production' }),
    startDatabase(other, 'shop-staging-pg', { row: 'staging' }),
  ]);
  await refreshAndUndo(stage, production, staging);
}

async function fromOtherCluster(stage: Stage): Promise<void> {
  const peer = await stage.peerNamespace();
  await peer.cluster.loadImages(['postgres']);
  const [production, staging] = await Promise.all([
    startDatabase(peer, 'db', { row: 'production' }),
    startDatabase(stage.namespace, 'db', { row: 'staging' }),
  ]);
  await refreshAndUndo(stage, production, staging);
}

async function cutOffReplica(stage: Stage): Promise<void> {
  const { namespace, cluster, location } = stage;
  const other = await stage.otherNamespace('staging');
  const production = await startDatabase(namespace, 'db', { row: 'first', replicas: 2 });
  const staging = await startDatabase(other, 'db', { row: 'staging', replicas: 2 });
  await namespace.ordinal('backup', location, production.word, ...TIMEOUT);
  expect((await refresh(stage, production, staging)).stderr).toContain('ORD_RESTORE_REACH');
  const { stderr } = await refresh(stage, production, staging, '--may-reach-original');
  await sql(production, "insert into orders values ('second')");
  const hasSecond = async (set: TestSet) => (await rowsOf(set, 1)) === 'first second';
  await other.until("the copy's replica follows production", async () => await hasSecond(staging));

  const advice = /primary_conninfo.*to `(.*?)`, and refresh the copy with `(.*?)`: (.*)/.exec(
    stderr,
  );
  expect(advice, stderr).not.toBeNull();
  const [, apply = '', again = '', stdin = ''] = advice!;
  const env = cluster.api.variablesFor([]);
  outputOf([apply], await runCommand(['bash', '-ec', apply], { env, stdin }));
  expect(await paste(cluster.api, again)).not.toContain('primary_conninfo');
  const replicas = () => sql(production, 'select client_addr from pg_stat_replication');
  await namespace.until('only its own replica follows production', async () => {
    return (await replicas()) === production.pod(1)?.status?.podIP;
  });
  expect([await hasSecond(production), await rowsOf(staging, 1)]).toEqual([true, 'first']);
}

const scenarioOf = (name: string, run: Scenario['run']): Scenario => ({
  name,
  profiles: ['hardened'],
  needsImages: true,
  images: ['node', 'postgres'],
  run: (stage) => withoutLedger(() => run(stage)),
});

export const refreshDirectionScenarios: readonly Scenario[] = [
  scenarioOf('refresh-other-name', underOtherName),
  { ...scenarioOf('refresh-other-cluster', fromOtherCluster), needsPeer: true },
  // Only the embedded cluster enforces NetworkPolicies.
  { ...scenarioOf('refresh-cut-off', cutOffReplica), needsEmbeddedCluster: true },
];
