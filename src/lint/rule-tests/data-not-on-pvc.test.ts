import { expect, test } from 'vitest';
import { deployment, linesOf, mountAt, set } from '../manifests.fixture.ts';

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
