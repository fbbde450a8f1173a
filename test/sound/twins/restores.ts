// Unsound applications that a copy or a restore would harm.
import { isSet } from '../../../src/core/api/ordinal/any-set.ts';
import { manifestsOf, standbyOf } from '../sound-sets.ts';
import { edited, PASSES, sentinelSet, shell, type Twin } from './twin.ts';

const galeraOf = (peers: string, replicas = 2) =>
  edited('mariadb-galera-off', {
    replicas,
    server: { args: [`--wsrep-cluster-address=gcomm://${peers}`] },
  });

const STORED_SENTINEL = [
  ...manifestsOf('redis-fixed-primary'),
  ...edited('sentinel-own-pod', {
    server: shell(
      'echo "sentinel monitor main db-0.db 6379 1" >>/data/s.conf; redis-sentinel /data/s.conf',
    ),
  })
    .filter(isSet)
    .map((set) => {
      const labels = { app: 'watch' };
      const containers = set.spec!.template.spec!.containers.slice(0, 1);
      const template = { metadata: { labels }, spec: { containers } };
      const spec = {
        ...set.spec,
        serviceName: 'watch',
        selector: { matchLabels: labels },
        template,
      };
      return { ...set, metadata: { name: 'watch' }, spec };
    }),
];

const standbyTwin = (host: string): Twin => ({
  manifests: manifestsOf('pg-read-set'),
  inStaging: manifestsOf('pg-read-set'),
  isWholeNamespace: true,
  files: { 'data-read-0': standbyOf(host) },
  refusals: {
    snapshot: PASSES,
    verify: /has the original's address \S+ in its primary_conninfo/,
    isolated: PASSES,
    'new-namespace': /would replicate from the original/,
    refresh: /would replicate from the original/,
  },
});

export const RESTORE_TWINS: Readonly<Record<string, Twin>> = {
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
  'a Redis whose primary a Sentinel in the backup watches': {
    manifests: [...edited('redis-fixed-primary', {}), sentinelSet('default')],
    isWholeNamespace: true,
    refusals: { snapshot: PASSES, isolated: PASSES, 'new-namespace': /Sentinel in .* watches/ },
  },
  'a single Redis whose Sentinel has the namespace': {
    manifests: [
      ...edited('unrelated-sentinel', { replicas: 1 }).slice(0, -1),
      sentinelSet('default'),
    ],
    isWholeNamespace: true,
    refusals: {
      snapshot: PASSES,
      verify: /could join/,
      isolated: PASSES,
      'new-namespace': /Sentinel in .* watches/,
    },
  },
  'a single Sentinel whose file is on a PVC': {
    manifests: STORED_SENTINEL,
    inStaging: STORED_SENTINEL,
    isWholeNamespace: true,
    refusals: { snapshot: PASSES, refresh: /keeps its configuration on a PVC/ },
  },
  "a standby that has its primary's namespace": standbyTwin('db.default.svc.cluster.local'),
  "a standby that has its primary's pod IP": standbyTwin('10.244.0.7'),
  'a primary that is restored without its replicas': {
    manifests: manifestsOf('pg-read-set'),
    isWholeNamespace: true,
    restoresOnlySet: true,
    files: { 'data-read-0': standbyOf('db') },
    refusals: { snapshot: PASSES, 'in-place': /would keep their newer data, and never follow/ },
  },
  'a Galera cluster whose peers have the namespace': {
    manifests: galeraOf('db-0.db.default.svc,db-1.db.default.svc'),
    refusals: {
      snapshot: PASSES,
      verify: /could join/,
      'in-place': /none in the backup is safe to bootstrap/,
      isolated: PASSES,
      'new-namespace': /could join/,
    },
  },
  'a Galera cluster whose peers have short names': {
    manifests: galeraOf('db-0.db,db-1.db'),
    refusals: { snapshot: PASSES, 'new-name': /could join/, 'new-namespace': PASSES },
  },
  'a single member of Galera that names itself': {
    manifests: galeraOf('db-0.db', 1),
    refusals: { snapshot: PASSES, 'new-name': /could join/, 'new-namespace': PASSES },
  },
  'a Redis with an append-only file, whose backup has only a dump': {
    manifests: edited('redis-fixed-primary', {}),
    writesOnlyDump: true,
    refusals: { snapshot: PASSES, 'in-place': /would start empty/ },
  },
  'a MariaDB that has a higher major version than in its backup': {
    manifests: edited('mariadb-galera-off', {}),
    upgradedTo: 'mariadb:12.3',
    refusals: { snapshot: PASSES, 'in-place': /higher major version/ },
  },
  'a program that has a higher major version than in its backup': {
    manifests: edited('daily-tag', { server: { image: 'example.com/notes:1.7' } }),
    upgradedTo: 'example.com/notes:2.0',
    refusals: { snapshot: PASSES, 'in-place': /higher major version/ },
  },
};
