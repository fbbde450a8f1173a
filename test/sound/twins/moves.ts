// Unsound applications that a move would harm.
import type { Container } from '../../../src/core/api/generated/types.ts';
import type { KubernetesObject } from '../../../src/core/api/meta/object.ts';
import { manifestsOf } from '../sound-sets.ts';
import { CONF, dataAt, edited, PASSES, sentinelSet, shell, type Twin } from './twin.ts';

const separated = (manifests: KubernetesObject[], cause: RegExp) => ({
  manifests,
  refusals: { move: cause },
});

const CLICKHOUSE_SHARDS =
  '<clickhouse><remote_servers><all><shard><replica><host>db-0.db</host></replica>' +
  '<replica><host>db-1.db</host></replica></shard></all></remote_servers></clickhouse>';

/** The set `db` replicates from `pri`, which is all that the Sentinels name. */
function replicasOfWatchedSet(namespace: string): KubernetesObject[] {
  const others = JSON.stringify([...manifestsOf('redis-dir'), sentinelSet(namespace)]);
  return [
    ...edited('empty-replica', { server: shell('exec redis-server --replicaof pri-0.pri 6379') }),
    ...JSON.parse(others.replaceAll(/\bdb\b/g, 'pri')),
  ];
}

const STOCK: Partial<Container> = { image: 'postgres:17', args: [] };
const REPLICA: Partial<Container> = {
  ...STOCK,
  image: 'bitnami/postgresql:17',
  env: [
    { name: 'POSTGRESQL_REPLICATION_MODE', value: 'slave' },
    { name: 'POSTGRESQL_MASTER_HOST', value: 'main' },
  ],
};

const withoutPvc = (server = STOCK, annotations = {}) =>
  edited('cache-no-pvc', { replicas: 1, server }).map((object) => ({
    ...object,
    metadata: { ...object.metadata, annotations },
  }));

export const MOVE_TWINS: Readonly<Record<string, Twin>> = {
  'a PostgreSQL without a PVC': separated(withoutPvc(), /loses its data when it stops/),
  'that PostgreSQL, but not if its set accepts that': separated(
    withoutPvc(STOCK, { 'lint.ordinal.dev/accept-data-not-on-pvc': 'tests fill it' }),
    PASSES,
  ),
  'that PostgreSQL, but not if it is a replica': {
    ...separated(withoutPvc(REPLICA), PASSES),
    warning: /^(?!.*loses its data)/s,
  },
  'a Galera cluster': separated(
    edited('client-url', {
      server: { image: 'bitnami/mariadb-galera:11', ...dataAt('/bitnami/mariadb'), command: [] },
      config: { MARIADB_GALERA_CLUSTER_ADDRESS: 'gcomm://db-0.db' },
    }),
    /Galera/,
  ),
  'a PostgreSQL with repmgr': separated(
    edited('client-url', {
      server: {
        image: 'bitnami/postgresql-repmgr:17',
        ...dataAt('/bitnami/postgresql'),
        command: [],
      },
      config: { REPMGR_PRIMARY_HOST: 'db-0.db' },
    }),
    /repmgr/,
  ),
  'a NATS with routes in a Secret': separated(
    edited('redis-secret', {
      replicas: 2,
      server: { image: 'bitnami/nats:2', args: ['-c', '/etc/db/nats.conf'] },
      config: { 'nats.conf': 'cluster {\n routes = [\n  nats://a:hidden@db-0.db:6222\n ]\n}' },
    }),
    /NATS/,
  ),
  'a ClickHouse with shards': separated(
    edited('monitor-target', {
      server: {
        image: 'bitnami/clickhouse:25',
        command: [],
        args: [],
        volumeMounts: [...dataAt('/bitnami/clickhouse').volumeMounts, CONF],
      },
      config: { 'cluster.xml': CLICKHOUSE_SHARDS },
    }),
    /shards of ClickHouse/,
  ),
  'an unknown program that lists its members': separated(
    edited('client-url', { config: { NODES: 'db-0.db:7000,db-1.db:7000' } }),
    /nothing shows that the server ignores that list/,
  ),
  'Sentinel as a sidecar': separated(edited('sentinel-command', { replicas: 2 }), /Sentinel/),
  'Sentinel in a script': separated(
    edited('unused-sentinel', {
      server: shell('cp /etc/db/* /tmp; cd /tmp; redis-sentinel sentinel.conf & exec redis-server'),
    }),
    /Sentinel/,
  ),
  'Sentinel as a set of its own': separated(
    [...manifestsOf('empty-replica'), sentinelSet('default')],
    /Sentinel in Pod default\/watch-0/,
  ),
  'a single Redis that a separate Sentinel names': separated(
    [...manifestsOf('redis-dir'), sentinelSet('default')],
    /Sentinel in Pod default\/watch-0 watches over db/,
  ),
  'the replicas of a set that a separate Sentinel names': separated(
    replicasOfWatchedSet('default'),
    /Sentinel in Pod default\/watch-0 watches over db/,
  ),
  'the replicas of a set that a Sentinel in another namespace names': separated(
    replicasOfWatchedSet('kube-public'),
    /Sentinel in StatefulSet kube-public\/watch watches over db/,
  ),
  'a Sentinel that names only the Service of Redis': separated(
    edited('unrelated-sentinel', { config: { PRIMARY_HOST: 'db' } }),
    /Sentinel in Pod default\/watch-.* watches over db/,
  ),
  'Redis members that ask the Service of a Sentinel': separated(
    edited('empty-replica', {
      server: shell(
        'exec redis-server --replicaof $(redis-cli -h watch -p 26379 sentinel get-master-addr-by-name main)',
      ),
    }),
    /Sentinel fails over between them/,
  ),
  'the Sentinels of another set': separated(
    edited('redis-dir', {
      server: shell(
        'echo "sentinel monitor main cache 6379 1" >/store/s.conf; exec redis-sentinel /store/s.conf',
      ),
    }),
    /are the Sentinels of another workload/,
  ),
  'the arbiter of a MongoDB': separated(
    edited('mongo-one', {
      server: {
        env: [{ name: 'MONGODB_REPLICA_SET_MODE', value: 'arbiter' }],
        image: 'bitnami/mongodb:8',
      },
    }),
    /are the arbiters of another workload/,
  ),
  'a Galera cluster that names only its Service': separated(
    edited('client-url', {
      server: { image: 'bitnami/mariadb-galera:11', ...dataAt('/bitnami/mariadb'), command: [] },
      config: { MARIADB_GALERA_CLUSTER_ADDRESS: 'gcomm://db' },
    }),
    /Galera/,
  ),
  'an unknown program that joins its Service': separated(
    edited('service-url', { config: { JOIN: 'db:7000' } }),
    /nothing shows that the server ignores that list/,
  ),
  'Sentinel in another namespace': separated(
    [...manifestsOf('empty-replica'), sentinelSet('kube-public')],
    /Sentinel in StatefulSet kube-public\/watch/,
  ),
  'a setting that has changed since the first move': {
    manifests: manifestsOf('own-region'),
    elsewhere: edited('own-region', { config: { REGION: 'b' } }).slice(0, 1),
    editedAbroad: edited('own-region', { config: { REGION: 'c' } }).slice(0, 1),
    refusals: { move: PASSES, 'move-back': /ConfigMap conf differs/ },
  },
};
