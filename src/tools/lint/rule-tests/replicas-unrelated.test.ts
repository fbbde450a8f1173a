import { expect, test } from 'vitest';
import { linesOf, object, set } from '../manifests.fixture.ts';

const found = linesOf('replicas-unrelated');

const service = (spec = {}) =>
  object('v1 Service', 'db', { spec: { selector: { app: 'db' }, ports: [{ port: 1 }], ...spec } });
const database = (container: object, pod = {}, replicas = 2) =>
  set('db', { spec: { replicas }, pod, container: { image: 'postgres:17', ...container } });
const INIT_MOUNT = { volumeMounts: [{ name: 'init', mountPath: '/docker-entrypoint-initdb.d' }] };
const withScripts = database(INIT_MOUNT, {
  volumes: [{ name: 'init', configMap: { name: 'init' } }],
});
const scripts = (text: string) => object('v1 ConfigMap', 'init', { data: { 'init.sh': text } });
const init = (...command: string[]) => ({
  initContainers: [{ name: 'init', image: 'busybox', command }],
});
const sidecar = (image: string) => {
  const main = { name: 'main', image: 'postgres:17' };
  return { containers: [main, { name: 'other', image }] };
};
const fromSecret = { envFrom: [{ secretRef: { name: 'login' } }] };

test.for<[string, object[], boolean]>([
  ['PostgreSQL', [database({})], true],
  ['MySQL with options', [database({ image: 'mysql:8', args: ['--max-connections=9'] })], true],
  ['MariaDB', [database({ image: 'mariadb:11' })], true],
  ['a password from a Secret', [database(fromSecret)], true],
  ['a script that creates tables', [withScripts, scripts('psql -c "create table t ()"')], true],
  ['an init container that changes the owner', [database({}, init('chown', '999', '/data'))], true],
  ['an exporter', [database({}, sidecar('postgres-exporter'))], true],
  ['one replica', [database({}, {}, 1)], false],
  ['a command', [database({ command: ['/start.sh'] })], false],
  ['a script that sets up a standby', [withScripts, scripts('pg_basebackup -R')], false],
  ['a script that is not known', [withScripts], false],
  ['another init container', [database({}, init('clone'))], false],
  ['another sidecar', [database({}, sidecar('xtrabackup'))], false],
  ['Galera', [database({ image: 'mariadb:11', args: ['--wsrep-on=ON'] })], false],
  [
    'MariaDB with variables that are not known',
    [database({ image: 'mariadb:11', ...fromSecret })],
    false,
  ],
  ["Bitnami's image", [database({ image: 'bitnami/postgresql:17' })], false],
  ['Redis', [database({ image: 'redis:7' })], false],
])('several replicas behind a Service: %s', ([, objects, warns]) => {
  const text = found({ current: [...objects, service()] as never });
  expect(text).toMatch(warns ? /^warning: The 2 replicas are unrelated databases/ : /^$/);
});

test.for([[{ clusterIP: 'None' }], [{ selector: { app: 'db', role: 'primary' } }]])(
  'a Service that does not spread clients over the replicas is no mistake: %j',
  ([spec]) => {
    expect(found({ current: [database({}), service(spec)] })).toBe('');
  },
);
