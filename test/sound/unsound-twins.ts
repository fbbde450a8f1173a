// For each guard, an unsound application that differs from a sound one in as little as possible.
// The word `hidden` is only in Secrets, and must reach no message.
import type { Container } from '../../src/core/api/generated/types.ts';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { type AnySet, isSet } from '../../src/core/api/ordinal/any-set.ts';
import type { Application, ColumnName } from './columns.ts';
import { manifestsOf } from './sound-sets.ts';

interface Twin extends Application {
  /** The columns that run, each with its refusal. */
  readonly refusals: Partial<Record<ColumnName, RegExp>>;
}

interface Edit {
  readonly server?: Partial<Container>;
  readonly sidecar?: Container;
  readonly replicas?: number;
  /** The content of the set's ConfigMap or Secret. */
  readonly config?: Readonly<Record<string, string>>;
}

function edited(name: string, { server, sidecar, replicas, config }: Edit): KubernetesObject[] {
  const manifests = manifestsOf(name);
  const spec = manifests.find(isSet)!.spec!;
  const { containers } = spec.template.spec!;
  Object.assign(spec, replicas && { replicas });
  Object.assign(
    containers.find((container) => container.name === 'server')!,
    server,
  );
  if (sidecar) containers.push(sidecar);
  const [first] = manifests;
  if (config) Object.assign(first!, { [first!.kind === 'Secret' ? 'stringData' : 'data']: config });
  return manifests;
}

const dataAt = (mountPath: string) => ({ volumeMounts: [{ name: 'data', mountPath }] });
const shell = (script: string) => ({ command: ['sh', '-c', script], args: [] });
const CONF = { name: 'conf', mountPath: '/etc/db' };
const PASSES = /^passes$/;
const LOSES = /loses its data/;
const STOPS = { apply: LOSES, scale: LOSES, restart: LOSES, 'delete-pod': LOSES, move: LOSES };
const PARTIAL = /^partial: the database is not in the backup/;
const separated = (manifests: KubernetesObject[], cause: RegExp) => ({
  manifests,
  refusals: { move: cause },
});

/** A set `watch` whose Sentinels monitor `db-0`. */
function sentinelSet(namespace: string): AnySet {
  const script = `echo "sentinel monitor main db-0.db.default 6379 2" >/tmp/s.conf; exec redis-sentinel /tmp/s.conf`;
  const labels = { app: 'watch' };
  const containers = [{ name: 'main', image: 'redis:7', ...shell(script) }];
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace, name: 'watch' },
    spec,
  };
}

const CLICKHOUSE_SHARDS =
  '<clickhouse><remote_servers><all><shard><replica><host>db-0.db</host></replica>' +
  '<replica><host>db-1.db</host></replica></shard></all></remote_servers></clickhouse>';

export const TWINS: Readonly<Record<string, Twin>> = {
  'a PostgreSQL beside its PVC': {
    manifests: edited('subpath', { server: dataAt('/data') }),
    empty: /./,
    refusals: {
      ...STOPS,
      snapshot: PARTIAL,
      'without-snapshots': PARTIAL,
      verify: /has started with an empty database/,
      'in-place': LOSES,
    },
  },
  'a Secret that moves PostgreSQL off its PVC': {
    manifests: edited('pgdata-secret', { config: { dir: '/hidden/data' } }),
    empty: /./,
    refusals: { ...STOPS, lint: PASSES, snapshot: PARTIAL },
  },
  'a Redis with an append-only file beside its PVC': {
    manifests: edited('redis-dir', { server: { args: ['--appendonly', 'yes'] } }),
    empty: /./,
    refusals: { snapshot: PARTIAL, verify: /has started with an empty database/ },
  },
  'that Redis in a script, but only in a verification': {
    manifests: edited('redis-dir', {
      server: shell('umask 77; exec redis-server --appendonly yes'),
    }),
    empty: /./,
    refusals: { snapshot: PASSES, verify: /has started with an empty database/ },
  },
  'a ZooKeeper whose transaction log is in /datalog': {
    manifests: edited('zookeeper-own-config', { server: dataAt('/data') }),
    refusals: { restart: /transaction log in \/datalog/, move: /transaction log in \/datalog/ },
  },
  'a config server with its PVC at /data/db': {
    manifests: edited('configsvr-default', { server: dataAt('/data/db') }),
    empty: /./,
    refusals: { 'delete-pod': /in \/data\/configdb/ },
  },
  'a replica set of MongoDB': {
    manifests: edited('mongo-exporter', { server: { args: ['mongod', '--replSet', 'rs0'] } }),
    refusals: { snapshot: PASSES, 'new-name': /could join/, move: /holds their addresses/ },
  },
  'an etcd whose peers have the namespace': {
    manifests: edited('etcd-one', {
      replicas: 3,
      server: { args: ['--initial-cluster=a=http://db-0.db.default.svc:2380'] },
    }),
    refusals: { snapshot: PASSES, verify: /could join/, 'new-namespace': /could join/ },
  },
  'a RabbitMQ whose node has the name of its pod': {
    manifests: edited('rabbit-fixed', { server: { env: [] } }),
    refusals: { snapshot: PASSES, 'new-name': /would start empty/ },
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
