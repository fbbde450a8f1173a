import { expect, test } from 'vitest';
import { linesOf, mountAt, set } from '../manifests.fixture.ts';

const found = linesOf('mode-rejected');

test('removing the init container that fixes the directory mode for PostgreSQL gives a warning', () => {
  const initContainers = [
    { name: 'mode', command: ['sh', '-c', 'chmod 700 /data/pg'], ...mountAt('/data') },
  ];
  const upgrade = (container: object, securityContext: object) =>
    found({
      previous: [set('db', { container, pod: { securityContext, initContainers } })],
      current: [set('db', { container, pod: { securityContext } })],
    });
  const postgres = { env: [{ name: 'PGDATA', value: '/data/pg' }] };
  expect(upgrade(postgres, { fsGroup: 999 })).toMatch(/^warning: .*PostgreSQL refuses/);
  expect(upgrade(postgres, { fsGroup: 999, fsGroupChangePolicy: 'OnRootMismatch' })).toBe('');
  expect(upgrade(postgres, {})).toBe('');
  expect(upgrade({}, { fsGroup: 999 })).toBe('');
});
