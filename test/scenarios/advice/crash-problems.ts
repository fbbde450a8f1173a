// Real databases that crash for a cause outside their data, and the remedy that their logs lead to.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import { withMemory } from '../test-set.ts';
import { CRASH, NOBODY, postgres, restartWith, server, sql, startMembers } from './real-servers.ts';
import type { Problem } from './situation.ts';

const DATA = { name: 'data', mountPath: '/data' };
const KEPT_OWNER = { securityContext: { ...NOBODY, fsGroupChangePolicy: 'OnRootMismatch' } };
const hasOrders = async (stage: Stage) => expect(await sql(stage, 'table orders')).toContain('7');

async function startPostgres(stage: Stage) {
  await startMembers(stage, { ...postgres(), pod: KEPT_OWNER }, 1);
  await sql(stage, 'create table orders as select 7');
}

async function crashWith({ db, namespace }: Stage, options: object) {
  await db.apply(options);
  await namespace.deletePod('db-0');
}

const READ_ONLY = { ...postgres().container, securityContext: { readOnlyRootFilesystem: true } };

const readOnlyRoot: Problem = {
  name: 'read-only-root',
  ...CRASH,
  declines: /See the logs|roll back|delete/,
  images: ['postgres'],
  says: [/^(?![^]*damaged)[^]*readOnlyRootFilesystem.* Mount an emptyDir at \/tmp\./],
  async cause(stage) {
    await startPostgres(stage);
    await crashWith(stage, { container: READ_ONLY });
  },
  byHand: (stage) =>
    restartWith(stage, {
      container: { ...READ_ONLY, volumeMounts: [DATA, { name: 'tmp', mountPath: '/tmp' }] },
      pod: { ...KEPT_OWNER, volumes: [{ name: 'tmp', emptyDir: {} }] },
    }),
  solved: hasOrders,
};

const KEYS = [
  { name: 'keys', secret: { secretName: 'keys', defaultMode: 0o400 } },
  { name: 'copy', emptyDir: {} },
];
const KEY_MOUNTS = KEYS.map(({ name }) => ({ name, mountPath: `/${name}` }));

function mongod(keyFile: string) {
  const script = `exec mongod --dbpath /data --replSet db --keyFile ${keyFile} --nounixsocket`;
  const { container, ...rest } = server(
    'mongo:8.0',
    script,
    'bash -c ": >/dev/tcp/127.0.0.1/27017"',
  );
  const env = [{ name: 'GLIBC_TUNABLES', value: 'glibc.pthread.rseq=1' }];
  return { ...rest, container: { ...container, env, volumeMounts: [DATA, ...KEY_MOUNTS] } };
}

const secretMode: Problem = {
  name: 'secret-mode',
  reasons: ['ContainerCrashes'],
  declines: /See the logs|delete/,
  images: ['mongodb'],
  says: [/^(?![^]*damaged)[^]*fsGroup makes it group-readable.* init container copy.*chmod 600/],
  async cause({ db, namespace }) {
    const stringData = { key: 'onlyfortests' };
    await namespace.apply([
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'keys' }, stringData },
    ]);
    const spec = { replicas: 1, updateStrategy: { type: 'OnDelete' } };
    await db.apply({
      ...mongod('/keys/key'),
      spec,
      pod: { securityContext: NOBODY, volumes: KEYS },
    });
  },
  byHand(stage) {
    const command = ['sh', '-c', 'cp /keys/key /copy/key && chmod 600 /copy/key'];
    const copy = {
      name: 'copy',
      image: 'mongo:8.0',
      command,
      volumeMounts: KEY_MOUNTS,
      ...withMemory('64Mi'),
    };
    const pod = { securityContext: NOBODY, volumes: KEYS, initContainers: [copy] };
    return restartWith(stage, { ...mongod('/copy/key'), pod });
  },
  solved: async ({ namespace }) =>
    expect(await namespace.kubectl('logs', 'db-0')).toContain('Waiting for connections'),
};

function etcd(more: object = {}) {
  const urls = '--listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://db-0:2379';
  const script = `exec etcd --data-dir /data/etcd --quota-backend-bytes 4000000 ${urls}`;
  const { container, ...rest } = server('localhost/etcd:1', script, 'etcdctl endpoint status');
  return { ...rest, container: { ...container, ...more } };
}

const etcdQuota: Problem = {
  name: 'etcd-quota',
  ...CRASH,
  reasons: [],
  declines: /See the logs|delete/,
  images: ['etcd'],
  says: [/^(?![^]*Too few)[^]*space quota.*remove that probe.*compact.*defrag.*alarm disarm/],
  async cause(stage) {
    const httpGet = { path: '/health', port: 2379 };
    const livenessProbe = {
      httpGet,
      periodSeconds: 2,
      timeoutSeconds: 10,
      initialDelaySeconds: 10,
    };
    await startMembers(stage, etcd({ livenessProbe }), 1);
    const fill = `head -c 500000 /dev/zero | tr '\\0' x | etcdctl put large`;
    await stage.db.shell(0, `etcdctl put orders 7; while ${fill}; do :; done`);
  },
  async byHand(stage) {
    await restartWith(stage, etcd());
    const revision = `$(etcdctl endpoint status -w json | sed 's/.*"revision":\\([0-9]*\\).*/\\1/')`;
    await stage.db.shell(
      0,
      `etcdctl compact --physical ${revision} && etcdctl defrag && etcdctl alarm disarm`,
    );
  },
  solved: async ({ db }) =>
    expect(await db.shell(0, 'etcdctl put more 1 && etcdctl get orders')).toMatch(/OK[^]*7/),
};

const usedMiB = async ({ db }: Stage) => Number.parseInt(await db.shell(0, 'du -sm /data/pg'), 10);
/** Each round leaves a segment of the write-ahead log behind. */
const writeSegments = ({ db }: Stage, rounds: number) =>
  db.shell(
    0,
    `for n in $(seq ${rounds}); do psql -h 127.0.0.1 -U postgres -c 'update orders set n = 7' \\
      -c 'select pg_switch_wal()' -c checkpoint >/dev/null || break; done`,
  );

const replicationSlot: Problem = {
  name: 'replication-slot',
  reasons: ['VolumeFull'],
  ownsServices: true,
  images: ['postgres'],
  says: [/Never delete files in pg_wal.*inactive replication slot.*pg_drop_replication_slot/],
  declines: /see the logs/i,
  async cause(stage) {
    const claims = { data: { resources: { requests: { storage: '192Mi' } } } };
    await startMembers(stage, { ...postgres(), claims, pod: KEPT_OWNER }, 1);
    await sql(stage, 'create table orders as select 7 as n');
    await sql(stage, 'select pg_create_physical_replication_slot($$gone$$, true)');
    // The server may crash, and end this command with it.
    await writeSegments(stage, 20).catch(String);
  },
  repeats: true,
  async solved(stage) {
    await sql(
      stage,
      'select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active',
    );
    await writeSegments(stage, 30);
    expect(await usedMiB(stage)).toBeLessThan(250);
    await hasOrders(stage);
  },
};

export const crashProblems: readonly Problem[] = [
  readOnlyRoot,
  secretMode,
  etcdQuota,
  replicationSlot,
].map((problem) => ({ ...problem, needsImages: true }));
