import { expect, test } from 'vitest';
import { dataOutsidePvc } from './data-outside.ts';
import { configAt, serverOf, type ServerParts } from './servers.fixture.ts';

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
  const found = dataOutsidePvc(serverOf(image, parts), runtime);
  return found ? `${found.isCertain ? 'certain' : 'guess'} ${found.directory.path}` : 'sound';
}

test.for<[string, string, ServerParts, string]>([
  ['the right path', 'postgres:17', { mountPath: PGDATA }, 'sound'],
  ['a wrong path', 'postgres:17', WRONG, `certain ${PGDATA}`],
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
    { ...fromSecret, known: { 'Secret/login': { PGDATA: '' } } },
    `guess ${PGDATA}`,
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
  ['sandbox://0.2.0', 'certain'],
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
