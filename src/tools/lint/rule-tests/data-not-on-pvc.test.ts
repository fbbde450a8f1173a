import { expect, test } from 'vitest';
import { lintObjects } from '../lint-objects.ts';
import {
  CLAIM,
  deployment,
  linesOf,
  mountAt,
  object,
  set,
  workload,
} from '../manifests.fixture.ts';

const found = linesOf('data-not-on-pvc');

test('a database whose files are on an emptyDir or outside its PVC gets a warning', () => {
  const container = { image: 'mysql:8.4', ...mountAt('/var/lib/mysql') };
  const pod = { volumes: [{ name: 'data', emptyDir: {} }] };
  expect(found({ current: [deployment('db', { container, pod })] })).toMatch(
    /^warning: .*emptyDir/,
  );
  expect(found({ current: [set('db', { container: { image: 'postgres:17' } })] })).toMatch(
    /own file system/,
  );
  expect(found({ current: [set('db', { container })] })).toBe('');
});

test('init scripts on an emptyDir are not reported as database files outside a PVC', () => {
  const volumeMounts = [{ name: 'scripts-data', mountPath: '/docker-entrypoint-initdb.d' }];
  const pod = { volumes: [{ name: 'scripts-data', emptyDir: {} }] };
  const container = { image: 'example/postgresql:17', volumeMounts };
  expect(found({ current: [deployment('db', { container, pod })] })).toBe('');
});

test('an Elasticsearch node on an emptyDir gets a warning only if it has the data role', () => {
  const withRoles = (value: string) => {
    const container = { image: 'elasticsearch:8.1.0', env: [{ name: 'node.roles', value }] };
    const pod = { volumes: [{ name: 'data', emptyDir: {} }] };
    return found({ current: [deployment('db', { container, pod })] });
  };
  expect(withRoles('ingest')).toBe('');
  expect(withRoles('ingest,data')).toMatch(/^warning/);
});

const EPHEMERAL = { ephemeral: { volumeClaimTemplate: { spec: CLAIM } } };

test.each([
  [
    'postgres:17',
    '/var/lib/postgresql/data',
    EPHEMERAL,
    /^warning: .*ephemeral volume.*the pod\.$/,
  ],
  ['bitnami/mysql:8.4', '/bitnami/mysql', EPHEMERAL, /^warning: .*ephemeral volume/],
  ['redis:7', '/data', EPHEMERAL, /^$/],
  ['app:1', '/data', EPHEMERAL, /^$/],
  ['postgres:17', '/var/lib/postgresql/data', { hostPath: { path: '/mnt/pg' } }, /^$/],
])(
  'the image %s with %s on the volume %j is reported only if its data would be lost',
  (image, mountPath, source, expected) => {
    const container = { image, volumeMounts: [{ name: 'v', mountPath }] };
    const pod = { volumes: [{ name: 'v', ...source }] };
    expect(found({ current: [deployment('db', { container, pod })] })).toMatch(expected);
  },
);

function withVariable(image: string, name: string, value: string) {
  const volumeMounts = [
    { name: 'data', mountPath: '/var/lib/postgresql/data' },
    { name: 'data', mountPath: '/bitnami' },
    { name: 'data', mountPath: '/bitnami/postgresql' },
    { name: 'data', mountPath: '/data' },
    { name: 'fast', mountPath: '/fast' },
  ];
  const container = { image, volumeMounts, env: [{ name, value }] };
  const pod = { volumes: [{ name: 'fast', emptyDir: {} }] };
  return found({ current: [set('db', { container, pod })] });
}

test.each([
  ['postgres:17', 'POSTGRES_INITDB_WALDIR', ''],
  ['postgres:17', 'POSTGRES_INITDB_ARGS', '--data-checksums --waldir='],
  ['bitnami/postgresql:17', 'POSTGRESQL_INITDB_WAL_DIR', ''],
  ['bitnami/etcd:3.5', 'ETCD_WAL_DIR', ''],
  ['zookeeper:3.9', 'ZOO_DATA_LOG_DIR', ''],
])('%s gets a warning if %s moves its write-ahead log off the PVC', (image, name, start) => {
  const at = (path: string) => withVariable(image, name, `${start}${path}`);
  expect(at('/fast/wal')).toMatch(/^warning: .* log in \/fast\/wal, on an emptyDir/);
  expect(at('/wal')).toMatch(/own file system/);
  expect(at('/var/lib/postgresql/data/wal')).toBe('');
  expect(at('')).toBe('');
});

test('the warning about data outside the PVC says that backups of the PVC lack it', () => {
  expect(withVariable('postgres:17', 'PGDATA', '/fast')).toMatch(/backups of the PVC lack them/);
});

test.each([
  ['postgres:17', '/var/lib/postgresql', {}, /image declares.*covers the pod's volume data/],
  ['postgres:17', '/var/lib/postgresql/data/', {}, /^$/],
  [
    'postgres:17',
    '/var/lib/postgresql',
    { env: [{ name: 'PGDATA', value: '/var/lib/postgresql/17' }] },
    /^$/,
  ],
  ['postgres:18', '/var/lib/postgresql', {}, /^$/],
  ['postgres:18', '/var/lib/postgresql/data', {}, /18\/docker, in the container/],
  ['postgres', '/var/lib/postgresql', {}, /^$/],
  ['bitnami/postgresql:17', '/var/lib/postgresql/data', {}, /in \/bitnami\/postgresql\/data/],
  ['mongo:8.0', '/bitnami/mongodb', {}, /in \/data\/db, in the container/],
  ['mongo:8.0', '/data', {}, /image declares/],
  ['mongo:8.0', '/mnt', { args: ['--dbpath', '/mnt/db'] }, /^$/],
  ['mongo:8.0', '/mnt', { args: ['--config', '/secret/mongod.conf'] }, /^$/],
  ['redis:7', '/mnt', { workingDir: '/mnt' }, /^$/],
  ['example/mongo-custom:8.0', '/mnt', {}, /^$/],
])(
  'the image %s with its PVC at %s and %j is reported only if its data is outside the PVC',
  (image, path, more, expected) => {
    const container = { image, ...mountAt(path), ...more };
    expect(found({ current: [set('db', { container })] })).toMatch(expected);
  },
);

test('a claim template that no container mounts or uses as a device gets a warning', () => {
  const using = (container: object) =>
    found({ current: [set('db', { container: { volumeMounts: [], ...container } })] });
  expect(using({})).toMatch(/^warning: No container mounts the claim template data/);
  expect(using({ volumeDevices: [{ name: 'data', devicePath: '/dev/data' }] })).toBe('');
});

const PROMETHEUS = 'monitoring.coreos.com/v1 Prometheus';
const POOL = 'kafka.strimzi.io/v1 KafkaNodePool';

test.each([
  [PROMETHEUS, {}, /^warning: .*volumeClaimTemplate is not set/],
  [PROMETHEUS, { storage: { volumeClaimTemplate: { spec: CLAIM } } }, /^$/],
  [PROMETHEUS, { remoteWrite: [{ url: 'http://store' }] }, /^$/],
  [
    POOL,
    { storage: { volumes: [{ id: 0, type: 'ephemeral' }] } },
    /volumes\[0\].type is ephemeral/,
  ],
  [POOL, { storage: { type: 'persistent-claim' } }, /^$/],
  ['pxc.percona.com/v1 PerconaXtraDBCluster', { pxc: { volumeSpec: { emptyDir: {} } } }, /is set/],
  ['ps.percona.com/v1 PerconaServerMySQL', { mysql: { volumeSpec: { emptyDir: {} } } }, /is set/],
  [
    'psmdb.percona.com/v1 PerconaServerMongoDB',
    { replsets: [{ name: 'rs0', volumeSpec: { emptyDir: {}, persistentVolumeClaim: CLAIM } }] },
    /^$/,
  ],
])(
  'the custom resource %s with %j is reported only if it has no persistent storage',
  (type, spec, expected) => {
    expect(found({ current: [object(type, 'db', { spec })] })).toMatch(expected);
  },
);

test.each([
  ['pg_wal', /^warning: .*directory pg_wal in .* on an emptyDir/],
  ['pg_stat_tmp', /^$/],
  ['log', /^$/],
])(
  'an emptyDir at %s inside the data directory gets a warning only if it holds essential files',
  (name, expected) => {
    const mountPath = '/var/lib/postgresql/data';
    const volumeMounts = [
      { name: 'data', mountPath },
      { name: 'fast', mountPath: `${mountPath}/${name}` },
    ];
    const pod = { volumes: [{ name: 'fast', emptyDir: {} }] };
    const container = { image: 'postgres:17', volumeMounts };
    expect(found({ current: [set('db', { container, pod })] })).toMatch(expected);
  },
);

test('an upgrade that replaces a pod with data beside its PVC gets a new warning', () => {
  const db = (container: object) =>
    set('db', { container: { image: 'postgres:17.1', ...container } });
  const after = (container: object) =>
    lintObjects({ release: 'db', previous: [db({})], current: [db(container)] })
      .findings.filter(({ rule, isUnchanged }) => rule === 'data-not-on-pvc' && !isUnchanged)
      .map(({ message }) => message)
      .join();
  expect(after({})).toBe('');
  expect(after({ image: 'postgres:17.2' })).toContain('before they are replaced');
  expect(after(mountAt('/var/lib/postgresql/data'))).toContain('before they are replaced');
});

test('an upgrade from an emptyDir to a PVC gets advice to dump the existing data first', () => {
  const container = { image: 'postgres:17', ...mountAt('/var/lib/postgresql/data') };
  const pod = { volumes: [{ name: 'data', emptyDir: {} }] };
  const previous = [workload('apps/v1 StatefulSet', 'db', { container, pod })];
  const { findings } = lintObjects({ previous, current: [set('db', { container })] });
  expect(findings.find(({ rule }) => rule === 'data-not-on-pvc')).toMatchObject({
    isUnchanged: false,
    steps: [{ how: 'Take a dump now, and load it after the upgrade.' }],
  });
});

test('adding the mount of a claim template loses the files of any program, while its pods run', () => {
  const unmounted = set('db', { container: { volumeMounts: [] } });
  const losesData = (live?: object) =>
    lintObjects({
      previous: [unmounted],
      current: [set('db')],
      ...(live && { live: [{ ...unmounted, ...live }] }),
    }).findings.some((finding) => finding.rule === 'data-not-on-pvc' && finding.losesData);
  expect(losesData()).toBe(true);
  expect(losesData({ status: { replicas: 1 } })).toBe(true);
  expect(losesData({ status: { replicas: 0 } })).toBe(false);
});
