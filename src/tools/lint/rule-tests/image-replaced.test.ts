import { expect, test } from 'vitest';
import { linesOf, mountAt, set } from '../manifests.fixture.ts';

const found = linesOf('image-replaced');
const of = (text: string) => {
  const [image, path = '/data'] = text.split(' ');
  return [set('db', { container: { image, ...mountAt(path) } })];
};

test.each([
  [
    'bitnami/postgresql:14.9.0',
    'tensorchord/pgvecto-rs:pg14-v0.1.11',
    /^error: .*postgresql\.conf/,
  ],
  [
    'bitnami/mysql:8.4.0 /bitnami/mysql',
    'mysql:8.4.0 /var/lib/mysql',
    /^error: .*at \/data on the volume.*at the root/,
  ],
  ['bitnami/redis:7.2.5', 'redis:7.2.5', /^warning: .*Bitnami and the official/],
  ['postgres:16', 'postgres:16-alpine', /^warning: .*REINDEX/],
  ['bitnami/postgresql:16.4.0', 'bitnamilegacy/postgresql:16.4.0', /^$/],
  ['bitnami/postgresql:16.4.0', 'mirror.example/all/postgresql:16.4.0', /^$/],
  ['postgres:16-bullseye', 'postgres:16-bookworm', /^warning: .*Debian 12 .* Debian 11.*REINDEX/],
  ['bitnami/postgresql:16.1.0-debian-11-r3', 'bitnami/postgresql:16.4.0-debian-12-r1', /REINDEX/],
  ['postgres:16.1-bookworm', 'postgres:16.4-bookworm', /^$/],
  ['postgres:16', 'postgres:16-bookworm', /^$/],
  ['postgres:16-alpine3.19', 'postgres:16-alpine3.20', /^$/],
  ['redis:7-bullseye', 'redis:7-bookworm', /^$/],
  ['postgres:16', 'pgvector/pgvector:pg16', /^$/],
])(
  'replacing the image %s with %s is reported only if the new image may not find or open the data',
  (from, to, expected) => {
    expect(found({ previous: of(from), current: of(to) })).toMatch(expected);
  },
);

test('a replaced image is only a warning if a new script moves the files', () => {
  const initContainers = [
    { name: 'move', command: ['sh', '-c', 'mv /data/data/* /data'], ...mountAt('/data') },
  ];
  const container = { image: 'mysql:8.4.0', ...mountAt('/var/lib/mysql') };
  const current = [set('db', { container, pod: { initContainers } })];
  expect(found({ previous: of('bitnami/mysql:8.4.0 /bitnami/mysql'), current })).toMatch(
    /^warning/,
  );
});
