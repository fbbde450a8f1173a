import { expect, test } from 'vitest';
import { serversOfPod } from './servers.ts';

const shell = (script: string) => ({ command: ['sh', '-c', script] });
const POSTGRES = { name: 'db', image: 'postgres:17' };
const REDIS = { name: 'cache', image: 'redis:7' };
const found = (...containers: readonly { name: string }[]) =>
  serversOfPod({ containers: [...containers] })
    .map(({ container, database }) => `${container.name} ${database.name}`)
    .toSorted();

test.for<[string, object]>([
  ['a dump loop', shell('while sleep 86400; do pg_dump -h localhost app >/tmp/a.sql; done')],
  ['a client', { command: ['psql', '-c', 'listen a'] }],
  ['an exporter', { command: ['/usr/bin/postgres_exporter'] }],
  ['an unknown script', { command: ['/scripts/nightly.sh'] }],
  ["an exporter's own image", { image: 'prometheuscommunity/postgres-exporter:v1' }],
  [
    'a tool on its volume',
    { image: 'tool:1', volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }] },
  ],
])('%s beside a server is no server, in either order', ([, fields]) => {
  const sidecar = { ...POSTGRES, name: 'other', ...fields };
  expect(found(sidecar, POSTGRES)).toEqual(['db PostgreSQL']);
  expect(found(POSTGRES, sidecar)).toEqual(['db PostgreSQL']);
});

test('every server of a pod is returned, also one that runs as an init container', () => {
  expect(found(REDIS, POSTGRES)).toEqual(['cache Redis', 'db PostgreSQL']);
  const initContainers = [
    { ...REDIS, restartPolicy: 'Always' },
    { ...POSTGRES, name: 'prepare' },
  ];
  expect(serversOfPod({ initContainers }).map(({ container }) => container.name)).toEqual([
    'cache',
  ]);
});

test.for<object>([
  shell('while true; do redis-cli -h cache --rdb /backup/a.rdb; sleep 60; done'),
  { command: ['redis-cli', '-h', 'redis-server', 'monitor'] },
  { args: ['redis-server', '/etc/redis/sentinel.conf', '--sentinel'] },
  { image: 'bitnami/redis-sentinel:7', command: ['/start-sentinel.sh'] },
])('a pod with only a client or Sentinel has no server: %j', (fields) => {
  expect(found({ ...REDIS, ...fields })).toEqual([]);
});

test.for([
  'sleep 5; exec docker-entrypoint.sh postgres',
  'until pg_isready -h primary; do sleep 1; done; exec postgres',
  'pg_basebackup -h primary -D $PGDATA && /start.sh',
])('a script that uses a client before it starts the server is a server: %s', (script) => {
  expect(found({ ...POSTGRES, ...shell(script) })).toEqual(['db PostgreSQL']);
});

test.for([
  ['redis-server', 'Redis'],
  ['/usr/bin/keydb-server', 'Redis'],
  ['dragonfly', 'Dragonfly'],
])('%s is recognized in an unknown image', ([program = '', name]) => {
  const container = { name: 'a', image: 'host', command: [program] };
  expect(found(container)).toEqual([`a ${name}`]);
});
