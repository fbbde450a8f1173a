// A PostgreSQL with default settings has its primary and its replica in two sets. After each
// restore, the replica follows the primary, by itself or after the printed commands.
import { join } from 'node:path';
import { expect } from 'vitest';
import { untilWhy } from './advice/user.ts';
import { TIMEOUT } from './backups.ts';
import { paste } from './refreshes.ts';
import { withoutLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { headlessService, sized, TestSet, withMemory } from './test-set.ts';

const VARIABLES = { PGDATA: '/data/pg', PGHOST: '127.0.0.1', PGUSER: 'postgres' };
const INITIALIZE = `initdb --no-sync --username postgres
  echo 'host replication all all trust' >>$PGDATA/pg_hba.conf`;
const CLONE = 'until pg_basebackup -c fast -R -D $PGDATA -h db-0.db; do sleep 1; done';

const sql = (set: TestSet, query: string) =>
  set.shell(0, `psql -qAt -v ON_ERROR_STOP=1 -c "${query}"`);

async function startServer({ namespace }: Stage, name: string, firstStart: string) {
  const script = `if [ -s $PGDATA/PG_VERSION ]; then chmod 700 $PGDATA; else ${firstStart}; fi
    exec postgres -c unix_socket_directories= -h 0.0.0.0`;
  const container = {
    image: 'docker.io/library/postgres:17',
    command: ['bash', '-ec', script],
    env: Object.entries(VARIABLES).map(([key, value]) => ({ name: key, value })),
    readinessProbe: { exec: { command: ['pg_isready'] }, periodSeconds: 2, timeoutSeconds: 10 },
    ...withMemory('256Mi'),
  };
  const set = new TestSet(namespace, name);
  await namespace.apply([headlessService(name)]);
  const claims = { data: sized('400Mi') };
  await set.apply({ kind: 'StatefulSet', container, claims, spec: { replicas: 1 } });
  await set.running([0]);
  return set;
}

const cloningIn = (text: string) => /clone the primary again with `(.*?)`/.exec(text)?.[1] ?? text;

async function run(stage: Stage): Promise<void> {
  const { namespace, cluster, directory } = stage;
  // In one location, each new PVC of the replica would be a break in the history of the backups.
  const locationOf = (word: string) => join(directory, word.replace('/', '-'));
  const backUp = (word: string, ...flags: string[]) =>
    namespace.ordinal('backup', locationOf(word), word, ...flags, ...TIMEOUT);
  const primary = await startServer(stage, 'db', INITIALIZE);
  const replica = await startServer(stage, 'read', CLONE);
  const whole = `namespace/${namespace.name}`;
  const count = (set: TestSet) => sql(set, 'select count(*) from orders');
  const write = () => sql(primary, 'insert into orders select generate_series(1, 5000)');
  const follows = async () => {
    await write();
    const rows = await count(primary);
    const hasRows = async () => (await count(replica).catch(() => '')) === rows;
    await namespace.until('the replica has the new rows', hasRows);
  };
  const restore = (word: string, ...flags: string[]) =>
    cluster.api.tryOrdinal(
      ['restore', locationOf(word), word, '-n', namespace.name, '--in-place'].concat(
        flags,
        TIMEOUT,
      ),
    );
  const stranded = () =>
    untilWhy(stage, replica.word, [
      'why names the replica',
      ({ reasons }) => reasons.some(({ reason }) => reason === 'ReplicaStranded'),
    ]);
  await sql(primary, 'create table orders (id int)');
  await follows();

  // The primary is restored alone, so its replica is ahead.
  await backUp(primary.word);
  await follows();
  expect((await restore(primary.word)).stderr).toContain('ORD_DATA_LOSS');
  const alone = await restore(primary.word, '--allow-data-loss');
  await sql(primary, 'create table other as select generate_series(1, 50000)');
  await stranded();
  await paste(cluster.api, cloningIn(alone.stderr));
  await follows();

  // The primary removes the log that the earlier backup of its replica needs.
  await backUp(replica.word);
  for (let segments = 2; segments > 0; segments--) {
    await write();
    await sql(primary, 'select pg_switch_wal()');
    await sql(primary, 'checkpoint');
  }
  const earlier = await restore(replica.word);
  const { reasons } = await stranded();
  const commands = reasons.flatMap(({ opens }) => opens).flatMap((step) => step.commands);
  expect(commands.join()).toContain('data-read-0');
  await paste(cluster.api, cloningIn(earlier.stderr));
  await follows();

  await backUp(whole, '--without-snapshots');
  await follows();
  const both = await restore(whole);
  expect(both.code, both.stderr).toBe(0);
  await follows();
}

export const replicaSetScenario: Scenario = {
  name: 'replica-sets',
  profiles: ['hardened'],
  needsImages: true,
  images: ['node', 'postgres'],
  run: (stage) => withoutLedger(() => run(stage)),
};
