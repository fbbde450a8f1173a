// What volumes are for: a PostgreSQL that is written to while its volume grows and a snapshot is
// taken, and beside it another that starts from that snapshot.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { nodeMount, nodeVolume, pod, shell } from '../support/manifests.ts';
import { describeWithPods, TestServer } from '../support/server.ts';
import { until } from '../support/until.ts';

/** That of the demo, like the program that asks it. */
const demo = new URL('../../../demo/server.mjs', import.meta.url).href;
const find = `import { findPostgresql } from ${JSON.stringify(demo)}; process.stdout.write(findPostgresql())`;
const postgresql = execFileSync(process.execPath, ['--input-type=module', '--eval', find], {
  encoding: 'utf8',
});
const scripts = fileURLToPath(new URL('../../../dist/demo', import.meta.url));

/** `nobody`: PostgreSQL refuses to run as root, and asks for the name of its user. */
const USER = 65534;
const PROGRAM = `
set -e
if [ ! -e /data/pg ]; then
  /opt/postgresql/bin/initdb -D /data/new -U postgres --auth=trust --locale=C --no-sync
  mv /data/new /data/pg
fi
exec /opt/postgresql/bin/postgres -D /data/pg -c listen_addresses=127.0.0.1 \\
  -c unix_socket_directories= -c shared_buffers=16MB -c max_wal_size=64MB -c min_wal_size=32MB`;

/** Each row in a transaction of its own, together with how many there are. */
const SCHEMA = `
create table total (rows bigint);
insert into total values (0);
create table ledger (id bigint primary key, note text)`;
const LOAD = `
do $$ begin
  for i in 1..1000000 loop
    insert into ledger values (i, md5(i::text));
    update total set rows = i;
    commit;
  end loop;
end $$`;

const claim = (storage: string, snapshot?: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: snapshot ?? 'live' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage } },
    ...(snapshot && {
      dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: snapshot },
    }),
  },
});

/** On the claim of the same name. */
const database = (name: string) => {
  const volumeMounts = [
    nodeMount,
    { name: 'data', mountPath: '/data' },
    { name: 'postgresql', mountPath: '/opt/postgresql', readOnly: true },
    { name: 'scripts', mountPath: '/opt/scripts', readOnly: true },
  ];
  return pod(name, shell(PROGRAM, { volumeMounts }), {
    securityContext: {
      runAsUser: USER,
      runAsGroup: USER,
      fsGroup: USER,
      // PostgreSQL refuses data that its group may write to.
      fsGroupChangePolicy: 'OnRootMismatch',
    },
    volumes: [
      nodeVolume,
      { name: 'data', persistentVolumeClaim: { claimName: name } },
      { name: 'postgresql', hostPath: { path: postgresql, type: 'Directory' } },
      { name: 'scripts', hostPath: { path: scripts, type: 'Directory' } },
    ],
  });
};

type Rows = readonly Readonly<Record<string, string>>[];

describeWithPods('a database on its volume', () => {
  const server = new TestServer('--detach');
  const ask = (name: string, sql: string) =>
    server.run(['exec', name, '--', nodeMount.mountPath, '/opt/scripts/sql.mjs', '127.0.0.1', sql]);
  const sql = async (name: string, statement: string): Promise<Rows> => {
    const { code, stdout, stderr } = await ask(name, statement);
    if (code !== 0) throw new Error(`${name}: ${statement}: ${stderr}`);
    return JSON.parse(stdout) as Rows;
  };
  const count = async (name: string) =>
    Number((await sql(name, 'select rows from total'))[0]?.rows);
  const start = async (name: string) => {
    await server.apply(database(name));
    await until(`${name} answers`, async () => (await ask(name, 'select 1')).code === 0, {
      seconds: 60,
      show: () => server.log,
    });
  };

  beforeAll(async () => {
    await server.start();
    await server.apply(claim('320Mi'));
    await start('live');
    expect((await ask('live', SCHEMA)).code).toBe(0);
  });
  afterAll(async () => {
    await server.dispose();
  });

  test("a database's volume grows under load, and its snapshot is consistent", async () => {
    const load = ask('live', LOAD);
    await until('it is under load', async () => (await count('live')) > 0);

    await server.apply(claim('512Mi'));
    const path = '{.status.capacity.storage} {.status.conditions[*].type}';
    // Not every kernel lets every file system grow in use.
    await server.untilField('pvc live', path, { is: /^512Mi $|FileSystemResizePending$/ });

    const before = await count('live');
    await server.apply({
      apiVersion: 'snapshot.storage.k8s.io/v1',
      kind: 'VolumeSnapshot',
      metadata: { name: 'then' },
      spec: { source: { persistentVolumeClaimName: 'live' } },
    });
    await server.untilField('volumesnapshot then', '{.status.readyToUse}', { is: 'true' });
    await server.apply(claim('512Mi', 'then'));
    await start('then');

    const saved = await count('then');
    expect(saved).toBeGreaterThanOrEqual(before);
    const rows = `select id, note from ledger where id <= ${saved} order by id`;
    const restored = await sql('then', 'select id, note from ledger order by id');
    expect(restored).toHaveLength(saved);
    expect(restored).toEqual(await sql('live', rows));
    await until('the load continues', async () => (await count('live')) > saved);

    await server.kubectl('delete', 'pod', '--all', '--grace-period=0', '--force', '--wait=false');
    await load;
  });
});
