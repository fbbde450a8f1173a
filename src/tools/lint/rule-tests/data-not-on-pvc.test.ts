import { expect, test } from 'vitest';
import { CLAIM, deployment, linesOf, mountAt, set } from '../manifests.fixture.ts';

const found = linesOf('data-not-on-pvc');

test('the files of a database are on an emptyDir, or beside its PVC', () => {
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

test('scripts on an emptyDir are not the files of the database', () => {
  const volumeMounts = [{ name: 'scripts-data', mountPath: '/docker-entrypoint-initdb.d' }];
  const pod = { volumes: [{ name: 'scripts-data', emptyDir: {} }] };
  const container = { image: 'example/postgresql:17', volumeMounts };
  expect(found({ current: [deployment('db', { container, pod })] })).toBe('');
});

test('a node of Elasticsearch without data needs no PVC', () => {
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
])('%s with %s on %j', (image, mountPath, source, expected) => {
  const container = { image, volumeMounts: [{ name: 'v', mountPath }] };
  const pod = { volumes: [{ name: 'v', ...source }] };
  expect(found({ current: [deployment('db', { container, pod })] })).toMatch(expected);
});

function withVariable(image: string, name: string, value: string) {
  const volumeMounts = [
    { name: 'data', mountPath: '/var/lib/postgresql/data' },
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
])('%s needs the log that %s moves', (image, name, start) => {
  const at = (path: string) => withVariable(image, name, `${start}${path}`);
  expect(at('/fast/wal')).toMatch(/^warning: .* log in \/fast\/wal, on an emptyDir/);
  expect(at('/wal')).toMatch(/own file system/);
  expect(at('/var/lib/postgresql/data/wal')).toBe('');
  expect(at('')).toBe('');
});

test('backups of a PVC lack the files beside it', () => {
  expect(withVariable('postgres:17', 'PGDATA', '/fast')).toMatch(/backups of the PVC lack them/);
});
