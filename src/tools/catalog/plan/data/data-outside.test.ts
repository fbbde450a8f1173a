import { expect, test } from 'vitest';
import { CATALOG } from '../catalog.ts';
import { checkAdvice, dataOutsidePvc, locationText, mountAdvice } from './data-outside.ts';
import { configAt, serversOf, type ServerParts } from './servers.fixture.ts';

const PGDATA = '/var/lib/postgresql/data';
const WRONG = { mountPath: '/mnt' };
const fromSecret = { ...WRONG, container: { envFrom: [{ secretRef: { name: 'login' } }] } };
const app = { name: 'app', image: 'shop:1', volumeMounts: [{ name: 'data', mountPath: '/srv' }] };
const scratchAt = (mountPath: string) => ({
  mounts: [{ name: 'spare', mountPath }],
  volumes: [{ name: 'spare', emptyDir: {} }],
});
const running = (...command: string[]) => ({ ...WRONG, container: { command } });

function answer(image: string, parts: ServerParts, runtime?: string) {
  const found = serversOf(image, parts).flatMap(
    (server) => dataOutsidePvc(server, runtime) ?? [],
  )[0];
  return found ? `${found.isCertain ? 'certain' : 'guess'} ${found.directory.path}` : 'sound';
}

test.for<[string, string, ServerParts, string]>([
  ['the right path', 'postgres:17', { mountPath: PGDATA }, 'sound'],
  ['a wrong path', 'postgres:17', WRONG, `certain ${PGDATA}`],
  [
    'a wrong path with which the right one begins',
    'postgres:17',
    {
      mountPath: '/var/lib/postgres',
      container: { command: ['postgres'], env: [{ name: 'PGDATA', value: PGDATA }] },
    },
    `certain ${PGDATA}`,
  ],
  ['a directory of its own choice', 'patroni:4', WRONG, 'sound'],
  ['no mount', 'mariadb:11', {}, 'certain /var/lib/mysql'],
  ['no mount', 'redis:7', {}, 'certain /data'],
  ['options', 'mongo:8', { ...WRONG, container: { args: ['--auth'] } }, 'certain /data/db'],
  ['its own command', 'mongo:8', running('mongod', '--bind_ip_all'), 'certain /data/db'],
  ['a shell', 'redis:7', running('sh', '-c', 'exec redis-server --port 7000'), 'certain /data'],
  [
    'an emptyDir for its files',
    'postgres:17',
    { ...WRONG, ...scratchAt(PGDATA) },
    `certain ${PGDATA}`,
  ],
  [
    'scratch space',
    'postgres:17',
    { mountPath: PGDATA, ...scratchAt(`${PGDATA}/pg_stat_tmp`) },
    'sound',
  ],
  ['an option that names the PVC', 'mongo:8', running('mongod', '--dbpath', '/mnt/db'), 'sound'],
  [
    'a config file that does',
    'mysql:8',
    { ...WRONG, ...configAt('/etc/mysql/conf.d', { 'a.cnf': 'datadir=/mnt/db' }) },
    'sound',
  ],
  [
    'a Secret with only a password',
    'postgres:17',
    { ...fromSecret, known: { 'Secret/login': { POSTGRES_PASSWORD: '' } } },
    `certain ${PGDATA}`,
  ],
  [
    'a Secret with PGDATA',
    'postgres:17',
    { ...fromSecret, known: { 'Secret/login': { PGDATA: btoa('/mnt/db') } } },
    'sound',
  ],
  [
    'a Secret with another PGDATA',
    'postgres:17',
    { ...fromSecret, known: { 'Secret/login': { PGDATA: btoa('/srv/db') } } },
    'certain the directory that a Secret names',
  ],
  [
    'a password that looks like a path',
    'postgres:17',
    { ...fromSecret, mountPath: PGDATA, known: { 'Secret/login': { DB_PASSWORD: btoa('/x9') } } },
    'sound',
  ],
  ['the advised mount', 'dhi.io/postgres:17', { mountPath: '/var/lib/postgresql' }, 'sound'],
  [
    'the official mount',
    'dhi.io/postgres:17',
    { mountPath: PGDATA },
    'certain /var/lib/postgresql/17/data',
  ],
  ['the mount of 18', 'postgres:latest', { mountPath: '/var/lib/postgresql' }, 'sound'],
  [
    'the mount of 17',
    'postgres:latest',
    { mountPath: PGDATA },
    'guess /var/lib/postgresql/18/docker',
  ],
  ['the mount of neither', 'postgres', WRONG, 'certain /var/lib/postgresql/18/docker'],
  ['its indexes', 'couchdb:3.5.1-nouveau', { mountPath: '/opt/nouveau/data' }, 'sound'],
  ['one PVC', 'zookeeper:3.9', { mountPath: '/data' }, 'certain /datalog'],
  [
    'its log on that PVC',
    'zookeeper:3.9',
    { mountPath: '/data', container: { env: [{ name: 'ZOO_DATA_LOG_DIR', value: '/data/log' }] } },
    'sound',
  ],
  ['an unknown Secret', 'postgres:17', fromSecret, `guess ${PGDATA}`],
  [
    'an unknown Secret, which cannot move its files',
    'mariadb:11',
    fromSecret,
    'certain /var/lib/mysql',
  ],
  [
    'a path in a variable',
    'mongo:8',
    running('sh', '-c', 'mongod --dbpath $WHERE'),
    'guess /data/db',
  ],
  [
    'a generated config file',
    'mysql:8',
    { ...WRONG, ...scratchAt('/etc/mysql/conf.d') },
    'guess /var/lib/mysql',
  ],
  ['an unknown start program', 'postgres:17', running('/manager', 'run'), `guess ${PGDATA}`],
  ['no server', 'postgres:17', running('sleep', 'infinity'), 'sound'],
  ['only a router', 'mongo:8', running('mongos', '--port', '1'), 'sound'],
  [
    'the mode of a router',
    'bitnami/mongodb-sharded:8',
    { container: { env: [{ name: 'MONGODB_SHARDING_MODE', value: 'mongos' }] } },
    'sound',
  ],
  ['only a sentinel', 'redis:7', running('redis-server', '--sentinel'), 'sound'],
  ['the PVC of another container', 'redis:7', { sidecars: [app] }, 'sound'],
  ['the PVC of another container', 'postgres:17', { sidecars: [app] }, `guess ${PGDATA}`],
])('with %s, %s is judged as the manifests allow', ([, image, parts, expected]) => {
  expect(answer(image, parts)).toBe(expected);
});

test.for([
  ['containerd://1.7.2', 'certain'],
  ['sandbox://1.36.0+ordinal.image-volumes', 'certain'],
  ['sandbox://0.2.0', 'guess'],
  ['cri-o://1.30.0', 'guess'],
  [undefined, 'guess'],
])("a PVC above the image's volume depends on the runtime: %s", ([runtime, expected]) => {
  const parts = { mountPath: '/var/lib/postgresql' };
  expect(answer('postgres:17', parts, runtime)).toBe(`${expected} ${PGDATA}`);
  expect(answer('postgres:18', parts, runtime)).toBe('sound');
});

test('a plain process has no container whose files could be lost for certain', () => {
  expect(answer('postgres:17', running('postgres'), 'process://0.2.0')).toBe(`guess ${PGDATA}`);
});

test.for(['"$PGDATA"', '$PGDATA', PGDATA])(
  'a script that only names %s before another path moves nothing',
  (word) => {
    const containerFor = (path: string) => ({
      command: ['sh', '-c', `chown postgres ${word} ${path}; exec docker-entrypoint.sh postgres`],
    });
    expect(
      answer('postgres:17', { mountPath: PGDATA, container: containerFor('/var/run/postgresql') }),
    ).toBe('sound');
    expect(answer('postgres:17', { ...WRONG, container: containerFor('/mnt/archive') })).toContain(
      PGDATA,
    );
  },
);

const SENTINEL = { 'sentinel.conf': 'port 26379\ndir /tmp' };

test.for<[string, string[], object, string, string]>([
  ['no dir', ['/etc/redis/redis.conf'], { 'redis.conf': '' }, '/data', 'sound'],
  ['no dir', ['/etc/redis/redis.conf'], { 'redis.conf': '' }, '/mnt', 'certain /data'],
  ['a dir', ['/etc/redis/redis.conf'], { 'redis.conf': 'dir /mnt' }, '/mnt', 'sound'],
  ['a dir', ['/etc/redis/redis.conf'], { 'redis.conf': 'dir /srv' }, '/mnt', 'certain /srv'],
  ['a file that is not named', [], { 'redis.conf': 'dir /mnt' }, '/mnt', 'certain /data'],
  [
    'an include',
    ['/etc/redis/redis.conf'],
    { 'redis.conf': 'include /etc/redis/*.conf', 'more.conf': 'dir /srv' },
    '/mnt',
    'certain /srv',
  ],
  [
    'an include that the manifests lack',
    ['/etc/redis/redis.conf'],
    { 'redis.conf': 'include /opt/more.conf' },
    '/mnt',
    'sound',
  ],
  [
    'a script',
    ['sh', '/etc/redis/start.sh'],
    { 'start.sh': 'exec redis-server /etc/redis/a.conf', 'a.conf': 'dir /srv' },
    '/mnt',
    'guess /srv',
  ],
])(
  "Redis takes its dir from the files that it names, never from Sentinel's: %s, %j, %j, PVC at %s",
  ([, args, files, mountPath, expected]) => {
    const config = configAt('/etc/redis', { ...files, ...SENTINEL });
    expect(answer('redis:7', { ...config, mountPath, container: { args } })).toBe(expected);
  },
);

test.for([
  ['rabbitmq:4.2', '/var/lib/rabbitmq'],
  ['clickhouse/clickhouse-server:25.3', '/var/lib/clickhouse'],
  ['couchdb:3', '/opt/couchdb/data'],
  ['influxdb:1.11', '/var/lib/influxdb'],
  ['influxdb:2.7', '/var/lib/influxdb2'],
  ['neo4j:5', '/data'],
  ['solr:9', '/var/solr'],
  ['qdrant/qdrant:v1.15.0', '/qdrant/storage'],
  ['getmeili/meilisearch:v1.15', '/meili_data'],
  ['scylladb/scylla:6.2', '/var/lib/scylla'],
  ['redpandadata/redpanda:v25.1.1', '/var/lib/redpanda/data'],
  ['apache/kvrocks:2.12.0', '/var/lib/kvrocks'],
  ['eqalpha/keydb:latest', '/data'],
  ['docker.dragonflydb.io/dragonflydb/dragonfly:v1.30.0', '/data'],
])('%s keeps its files in %s', ([image = '', mountPath = '']) => {
  expect([answer(image, { mountPath }), answer(image, WRONG)]).toEqual([
    'sound',
    `certain ${mountPath}`,
  ]);
});

test('each official directory comes with the names of files by which a look can clear it', () => {
  const without = CATALOG.filter(({ files }) => files?.directories?.official && !files.names);
  expect(without).toEqual([]);
});

test.for<[string, ServerParts]>([
  ['rabbitmq:4.2', { mountPath: '/var/lib/rabbitmq/mnesia' }],
  [
    'rabbitmq:4.2',
    { ...WRONG, container: { env: [{ name: 'RABBITMQ_MNESIA_BASE', value: '/mnt/a' }] } },
  ],
  [
    'clickhouse/clickhouse-server:25.3',
    { ...WRONG, ...configAt('/etc/clickhouse-server/config.d', { 'a.xml': '<path>/mnt/</path>' }) },
  ],
  ['clickhouse/clickhouse-keeper:25.3', { mountPath: '/var/lib/clickhouse-keeper' }],
  ['influxdb:3-core', WRONG],
  ['my-own:1', running('postgres')],
])('%s is sound with %j', ([image, parts]) => {
  expect(answer(image, parts, 'containerd://2')).toBe('sound');
});

test('Cassandra may have one PVC for its tables and another for its commit log', () => {
  const tables = { mountPath: '/var/lib/cassandra/data' };
  const log = {
    mounts: [{ name: 'log', mountPath: '/var/lib/cassandra/commitlog' }],
    volumes: [{ name: 'log', persistentVolumeClaim: { claimName: 'log-db-0' } }],
  };
  expect(answer('cassandra:5', { ...tables, ...log })).toBe('sound');
  expect(answer('cassandra:5', tables)).toBe('certain /var/lib/cassandra/commitlog');
});

test.for([
  ['percona/percona-server-mongodb:8.0', '/data', '/data/db'],
  ['percona/percona-server:8.0', '/var/lib', '/var/lib/mysql'],
  ['percona:8.0', '/var/lib', '/var/lib/mysql'],
  ['percona/percona-xtradb-cluster:8.0', '/var/lib', '/var/lib/mysql'],
  ['percona/percona-distribution-postgresql:17', '/data', '/data/db'],
  ['bitnamilegacy/postgresql:17', '/bitnami', '/bitnami/postgresql'],
  ['mirror.example/db/postgresql:17.0.0-debian-12-r15', '/bitnami', '/bitnami/postgresql'],
  ['bitnami/minio:2025', '/bitnami/minio', '/bitnami/minio/data'],
  ['bitnami/couchdb:3', '/bitnami', '/bitnami/couchdb'],
  ['bitnami/influxdb:2', '/bitnami', '/bitnami/influxdb'],
] as const)('the volume of %s covers a PVC at %s, but not at %s', ([image, above, volume]) => {
  expect(answer(image, { mountPath: above }, 'containerd://2.1')).toMatch(/^certain/);
  expect(answer(image, { mountPath: above }, 'cri-o://1.34')).toMatch(/^guess/);
  const outside = dataOutsidePvc(serversOf(image, { mountPath: above })[0]!)!;
  const subPath = `${volume.split('/').at(-1)}_files`;
  expect(mountAdvice(outside)).toContain(`mount the PVC at ${volume} with subPath: ${subPath}`);
  expect(answer(image, { mountPath: volume }, 'containerd://2.1')).toBe('sound');
});

test.for([
  ['bitnami/postgresql-repmgr:17', '/bitnami'],
  ['bitnami/mongodb:8.0', '/bitnami'],
  ['bitnami/mysql:8.4', '/bitnami'],
  ['bitnami/postgresql:17', '/bitnami/postgresql/data'],
  ['bitnami/minio:2022', '/data'],
] as const)('no volume of %s covers a PVC at %s', ([image, mountPath]) => {
  expect(answer(image, { mountPath }, 'containerd://2.1')).toBe('sound');
});

test('each directory names its source, and each source has a directory', () => {
  for (const { name, files: { directories = {}, sources = {} } = {} } of CATALOG)
    expect(Object.keys(sources).toSorted(), name).toEqual(Object.keys(directories).toSorted());
});

test('the path of postgres:latest is a guess, even where the loss is certain', () => {
  const outside = dataOutsidePvc(serversOf('postgres:latest', WRONG)[0]!)!;
  expect(locationText(outside)).toMatch(/^PostgreSQL probably keeps/);
  expect(checkAdvice(outside)).toContain('SHOW data_directory');
  expect(mountAdvice(outside)).toBe('mount the PVC at /var/lib/postgresql');
});

test.for([
  ['postgres:17', '/var/lib/postgresql', '/var/lib/postgresql/data with subPath: data'],
  ['postgres:17', '/var/lib', '/var/lib/postgresql/data with subPath: postgresql/data'],
  ['mongo:8', '/data', '/data/db with subPath: db'],
  ['solr:9', '/var', '/var/solr with subPath: solr_files'],
  ['mysql:8', '/wrong', '/var/lib/mysql'],
  [
    'postgres:17',
    '/wrong',
    '/var/lib/postgresql/data and set PGDATA to /var/lib/postgresql/data/pgdata',
  ],
] as const)('%s with its PVC at %s gets a directory that it accepts', ([image, mountPath, to]) => {
  const outside = dataOutsidePvc(serversOf(image, { mountPath })[0]!)!;
  expect(mountAdvice(outside)).toBe(`mount the PVC at ${to}`);
});
