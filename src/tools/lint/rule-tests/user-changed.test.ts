import { expect, test } from 'vitest';
import { deployment, linesOf, mountAt, set } from '../manifests.fixture.ts';

const found = linesOf('user-changed');
const of = (image: string, securityContext: object, more = {}) => [
  set('db', { container: { image }, pod: { securityContext, ...more } }),
];

test.each([
  ['postgres:15', { runAsUser: 999 }, { runAsUser: 1001, fsGroup: 1001 }, 'error'],
  ['postgres:15', {}, { runAsUser: 999 }, ''],
  ['postgres:15-alpine', {}, { runAsUser: 999, fsGroup: 999 }, 'error'],
  ['bitnami/postgresql:15.1.0', {}, { runAsUser: 1001 }, ''],
  ['postgres:15', { runAsUser: 1001 }, { runAsUser: 0 }, ''],
  ['mysql:8.4', { runAsUser: 999 }, { runAsUser: 1001 }, 'error'],
  ['mysql:8.4', { runAsUser: 999 }, { runAsUser: 1001, fsGroup: 1001 }, 'warning'],
  ['app:1', { runAsUser: 1000 }, { runAsUser: 1001, fsGroup: 1001 }, 'warning'],
  ['app:1', { runAsUser: 568, fsGroup: 568 }, {}, 'warning'],
  ['app:1', { runAsUser: 0 }, {}, ''],
  ['postgres:15', { runAsUser: 999 }, {}, ''],
  ['app:1', {}, { runAsUser: 1000 }, 'warning'],
  ['app:1', {}, { runAsUser: 1000, fsGroup: 1000 }, ''],
])(
  'changing the user of %s from %j to %j is reported only if the files may become inaccessible',
  (image, from, to, severity) => {
    expect(found({ previous: of(image, from), current: of(image, to) }).split(':')[0]).toBe(
      severity,
    );
  },
);

test('changing the user of a database on a hostPath is an error even with fsGroup', () => {
  const container = { image: 'mysql:8.4', ...mountAt('/var/lib/mysql') };
  const volumes = [{ name: 'data', hostPath: { path: '/mnt/db' } }];
  const as = (user: number) => [
    deployment('db', {
      container,
      pod: { volumes, securityContext: { runAsUser: user, fsGroup: user } },
    }),
  ];
  expect(found({ previous: as(999), current: as(1001) })).toMatch(/^error: .*No fsGroup applies/);
});

test('a chown init container prevents the user-changed error only if it runs as root', () => {
  const upgrade = (securityContext: object) => {
    const initContainers = [
      {
        name: 'own',
        command: ['chown', '-R', '1001', '/data'],
        securityContext,
        ...mountAt('/data'),
      },
    ];
    const current = of('postgres:15', { runAsUser: 1001 }, { initContainers });
    return found({ previous: of('postgres:15', { runAsUser: 999 }), current });
  };
  expect(upgrade({ runAsUser: 0 })).toBe('');
  expect(upgrade({})).toMatch(/^error: .*runAsUser 1001, but its files belong to user 999/);
});

test('replacing a chown init container with fsGroup gives a warning, unless the IDs are the same', () => {
  const upgrade = (owner: string) => {
    const initContainers = [
      { name: 'own', command: ['chown', '-R', owner, '/data'], ...mountAt('/data') },
    ];
    const current = of('app:2', { runAsUser: 101, fsGroup: 103 });
    return found({ previous: of('app:1', {}, { initContainers }), current });
  };
  expect(upgrade('app:app')).toMatch(/^warning: .*chown of the previous version/);
  expect(upgrade('101:103')).toBe('');
});
