// Real databases that stay down after damage, until the user does what `why` takes from their logs.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import { sized } from '../test-set.ts';
import { CRASH, NOBODY, postgres, restartWith, server, sql, startMembers } from './real-servers.ts';
import type { Problem } from './situation.ts';

const postgresMode: Problem = {
  name: 'postgres-mode',
  ...CRASH,
  images: ['postgres'],
  says: [/chmod 700.* then set fsGroupChangePolicy: OnRootMismatch/],
  async cause(stage) {
    const claims = {
      data: {
        ...sized('512Mi'),
        storageClassName: stage.cluster.kind === 'real' ? 'cloud' : 'local',
      },
    };
    await startMembers(stage, { ...postgres(), claims, pod: { securityContext: NOBODY } }, 1);
    await sql(stage, 'create table orders as select 7');
    await stage.namespace.deletePod('db-0');
  },
  async byHand(stage) {
    await restartWith(stage, { container: postgres('chmod 700 /data/pg;').container });
    const securityContext = { ...NOBODY, fsGroupChangePolicy: 'OnRootMismatch' };
    await restartWith(stage, { container: postgres().container, pod: { securityContext } });
  },
  solved: async (stage) => expect(await sql(stage, 'table orders')).toContain('7'),
};

const peerUrl = (name: string) => `http://${name}.db:2380`;
const etcd = (first = '', state = 'new') =>
  server(
    'localhost/etcd:1',
    `${first} exec etcd --name $HOSTNAME --data-dir /data/etcd --initial-cluster-state ${state} \\
      --initial-cluster ${['db-0', 'db-1', 'db-2'].map((name) => `${name}=${peerUrl(name)}`).join()} \\
      --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls ${peerUrl('$HOSTNAME')} \\
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$HOSTNAME.db:2379`,
    'etcdctl endpoint health',
  );
const REMOVE = 'etcdctl member remove $(etcdctl member list | grep db-2 | cut -d, -f1)';

/** etcd refuses changes of its members for a few seconds after one has connected. */
const changeMembers = ({ db, namespace }: Stage, script: string) =>
  namespace.until(`etcd accepts ${script}`, () => db.shell(0, script).catch(() => false));

const etcdMember = (isRemoved: boolean): Problem => ({
  name: isRemoved ? 'etcd-removed-member' : 'etcd-empty-member',
  ...CRASH,
  images: ['etcd'],
  says: [
    isRemoved
      ? /left the cluster.* run etcdctl member add/
      : /run etcdctl member remove and etcdctl member add/,
  ],
  async cause(stage) {
    await startMembers(stage, etcd(), 3);
    await stage.db.shell(0, 'etcdctl put orders 7');
    if (isRemoved) return await changeMembers(stage, REMOVE);
    return await stage.namespace.kubectl('delete', 'pvc/data-db-2', 'pod/db-2');
  },
  async byHand(stage) {
    if (!isRemoved) await changeMembers(stage, REMOVE);
    await changeMembers(stage, `etcdctl member add db-2 --peer-urls ${peerUrl('db-2')}`);
    await restartWith(stage, etcd('rm -rf /data/etcd;', 'existing'), 2);
    await stage.db.apply(etcd());
  },
  // The other members keep their pods, which `why` reports as outdated.
  isKept: true,
  declines: /See the logs|delete/,
  solved: async ({ db }) => expect(await db.shell(2, 'etcdctl get orders')).toContain('7'),
});

const MARIADB = '--no-defaults --user=root --datadir=/data/db --innodb-log-file-size=8M';
const SQL = 'mariadb --no-defaults -S /tmp/socket -Ne';
const galera = (first = '') =>
  server(
    'localhost/mariadb:1',
    `${first} [ -e /data/db ] || mariadb-install-db ${MARIADB}
    exec mariadbd ${MARIADB} --socket=/tmp/socket --binlog-format=ROW --wsrep-on --wsrep-new-cluster \\
      --wsrep-provider=/usr/lib/libgalera_smm.so --wsrep-cluster-address=gcomm:// --wsrep-provider-options=gcache.size=8M`,
    `${SQL} 'select 1'`,
  );
const marksSafe = (value: number) =>
  `sed -i 's/^safe_to_bootstrap.*/safe_to_bootstrap: ${value}/' /data/db/grastate.dat;`;

const galeraBootstrap: Problem = {
  name: 'galera-bootstrap',
  ...CRASH,
  images: ['mariadb'],
  says: [/set safe_to_bootstrap: 1 in its grastate.dat/],
  async cause(stage) {
    await startMembers(stage, galera(), 1);
    await stage.db.shell(0, `${SQL} 'create database shop; create table shop.orders as select 7'`);
    // Each member of a larger cluster has this mark after a power loss.
    await stage.db.apply(galera(marksSafe(0)));
    await stage.namespace.deletePod('db-0');
  },
  declines: /See the logs|undo|delete/,
  byHand: (stage) => restartWith(stage, galera(marksSafe(1))),
  solved: async ({ db }) =>
    expect(await db.shell(0, `${SQL} 'select * from shop.orders'`)).toContain('7'),
};

const REDIS = 'localhost/redis:1';
const addressOf = ({ db }: Stage, ordinal: number) => db.pod(ordinal)?.status?.podIP;
async function meet(stage: Stage) {
  const { db, namespace } = stage;
  await db.shell(0, `redis-cli cluster meet ${addressOf(stage, 1)} 6379`);
  await db.shell(1, `redis-cli cluster meet ${addressOf(stage, 0)} 6379`);
  for (const ordinal of [0, 1])
    await namespace.until('the cluster is up', async () =>
      (await db.shell(ordinal, 'redis-cli cluster info')).includes('cluster_state:ok'),
    );
}

const redisAddresses: Problem = {
  name: 'redis-addresses',
  ...CRASH,
  images: ['redis'],
  about: 'pod/client',
  says: [/On each member, run CLUSTER MEET/],
  async cause(stage) {
    const { db, namespace } = stage;
    const script =
      'exec redis-server --dir /data --protected-mode no --appendonly yes --cluster-enabled yes --cluster-node-timeout 2000';
    await startMembers(stage, server(REDIS, script, 'redis-cli ping'), 2);
    await db.shell(0, 'redis-cli cluster addslotsrange 0 8000');
    await db.shell(1, 'redis-cli cluster addslotsrange 8001 16383');
    await meet(stage);
    await db.shell(0, 'redis-cli -c set orders 7');
    for (const replicas of [0, 2]) {
      await db.apply({ spec: { replicas } });
      await db.running(replicas === 0 ? [] : [0, 1]);
    }
    // A member answers for a moment, before it finds its peer gone.
    await namespace.until('db-0 misses its peer', async () =>
      (await db.shell(0, 'redis-cli cluster nodes')).includes('master,fail'),
    );
    const command = ['sh', '-c', 'redis-cli -e -c -h db-0.db get orders && exec sleep 86400'];
    const spec = {
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'main', image: REDIS, command }],
    };
    await namespace.apply([{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'client' }, spec }]);
  },
  byHand: meet,
  solved: async ({ db }) => expect(await db.shell(0, 'redis-cli -c get orders')).toContain('7'),
};

export const repairProblems: readonly Problem[] = [
  postgresMode,
  etcdMember(false),
  etcdMember(true),
  galeraBootstrap,
  redisAddresses,
].map((problem) => ({ ...problem, needsImages: true }));
