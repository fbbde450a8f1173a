import { expect, test } from 'vitest';
import { claim, deployment, linesOf, mountAt, set } from '../manifests.fixture.ts';

const found = linesOf('data-left-behind');

const between = (old: object, next: object) =>
  found({ previous: [set('db', { container: old })], current: [set('db', { container: next })] });

test('a renamed set and a change of kind get the old volume', () => {
  const previous = [set('db')];
  expect(found({ previous, current: [set('new')] })).toMatch(
    /^error: .*reassign pvc\/data-db-0 --to data-new-0 -n/,
  );
  expect(found({ previous, current: [deployment('db'), claim('db')] })).toMatch(
    /--to db --release db/,
  );
});

test('a changed subPath or data directory is an error, unless the setting moves with the mount', () => {
  expect(between({}, mountAt('/data', { subPath: 'db' }))).toMatch(
    /^error: .*at \/db on the volume/,
  );
  const at = (mount: string, value: string) => ({
    ...mountAt(mount),
    env: [{ name: 'DATA_DIR', value }],
  });
  expect(between(at('/a', '/a/db'), at('/a', '/a/v2'))).toMatch(/^error: .*DATA_DIR/);
  expect(between(at('/a', '/a/db'), at('/b', '/b/db'))).toBe('');
  expect(between({}, mountAt('/other'))).toMatch(/^warning: /);
});

test('persistence is switched off', () => {
  const current = [deployment('db', { pod: { volumes: [{ name: 'data', emptyDir: {} }] } })];
  expect(found({ previous: [deployment('db'), claim('db')], current })).toMatch(
    /^error: .*no longer mount db/,
  );
});
