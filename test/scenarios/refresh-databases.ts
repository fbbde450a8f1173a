// The databases whose staging copies are refreshed. Each is asked for its rows, and its own log
// says who has connected to it.
import { mongodbIn } from './mongodb.ts';
import { placedExample, primaryOf } from './postgresql.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';
import { headlessService, TestSet, withMemory } from './test-set.ts';

export interface RefreshedDatabase {
  readonly name: string;
  readonly word: string;
  readonly members: readonly string[];
  readonly images: readonly string[];
  start(namespace: TestNamespace): Promise<void>;
  /** Starts it from a manifest with one member and other passwords. */
  startSmall?(namespace: TestNamespace): Promise<void>;
  /** The Secret that a refresh of that small one must name. */
  readonly otherSecret?: string;
  /** Resolves when the write is acknowledged. */
  insert(namespace: TestNamespace, id: number): Promise<unknown>;
  rowsIn(namespace: TestNamespace, pod: string): Promise<number[]>;
  /** Finds the address of each client in the log of a member. */
  readonly connection: RegExp;
}

const numbersIn = (text: string) => text.split('\n').filter(Boolean).map(Number);

const REDIS = `set -- --dir /data --appendonly yes --appendfsync always --save '' --protected-mode no
[ $HOSTNAME = redis-0 ] || set -- "$@" --replicaof redis-0.redis 6379
exec redis-server "$@" --loglevel verbose --repl-diskless-sync-delay 0`;

const redis: RefreshedDatabase = {
  name: 'redis',
  word: 'sts/redis',
  members: ['redis-0', 'redis-1'],
  images: ['redis'],
  async start(namespace) {
    const container = {
      image: 'localhost/redis:1',
      command: ['sh', '-c', REDIS],
      readinessProbe: { exec: { command: ['redis-cli', '-e', 'ping'] }, timeoutSeconds: 10 },
      ...withMemory('128Mi'),
    };
    await namespace.apply([headlessService('redis')]);
    const set = new TestSet(namespace, 'redis');
    await set.apply({ kind: 'StatefulSet', container, spec: { replicas: 2 } });
    await set.running([0, 1]);
  },
  insert: (namespace, id) => namespace.shell('redis-0', `redis-cli -e sadd rows ${id}`),
  rowsIn: async (namespace, pod) =>
    numbersIn(await namespace.shell(pod, 'redis-cli -e smembers rows')),
  connection: /Accepted ([\d.]+):/g,
};

const sql = (namespace: TestNamespace, pod: string, ...queries: string[]) =>
  namespace.shell(
    pod,
    `psql -h /tmp -U postgres -qAt -v ON_ERROR_STOP=1 ${queries.map((query) => `-c '${query}'`).join(' ')}`,
    'postgresql',
  );

async function startPostgresql(namespace: TestNamespace, objects: object[], ordinals: number[]) {
  await namespace.apply(objects);
  await new TestSet(namespace, 'postgresql').running(ordinals);
  await sql(namespace, await primaryOf(namespace), 'create table ledger (id int primary key)');
}

/** The example as JSON. A single member takes no writes in strict mode. */
const exampleWith = (namespace: TestNamespace, replicas: number) =>
  JSON.stringify(placedExample(namespace).objects)
    .replace('"replicas":3', `"replicas":${replicas}`)
    .replace('synchronous_mode_strict: true', `synchronous_mode_strict: ${replicas > 1}`);

const MEMBERS = ['postgresql-0', 'postgresql-1', 'postgresql-2'];

async function startProduction(namespace: TestNamespace, objects: object[]) {
  await startPostgresql(namespace, objects, [0, 1, 2]);
  for (const pod of MEMBERS)
    await sql(namespace, pod, 'alter system set log_connections = on', 'select pg_reload_conf()');
  // The replicas connect again, so that the log has them.
  const reconnect = 'select pg_terminate_backend(pid) from pg_stat_replication';
  await sql(namespace, await primaryOf(namespace), reconnect);
}

const postgresql: RefreshedDatabase = {
  name: 'postgresql',
  word: 'oset/postgresql',
  members: MEMBERS,
  images: ['postgresql'],
  start: (namespace) => startProduction(namespace, placedExample(namespace).objects),
  async startSmall(namespace) {
    const text = exampleWith(namespace, 1).replaceAll('change-me', 'staging');
    await startPostgresql(namespace, JSON.parse(text) as object[], [0]);
  },
  otherSecret: 'postgresql',
  insert: async (namespace, id) =>
    await sql(namespace, await primaryOf(namespace), `insert into ledger values (${id})`),
  rowsIn: async (namespace, pod) => numbersIn(await sql(namespace, pod, 'select id from ledger')),
  connection: /connection received: host=([\d.]+)/g,
};

/** The example with Patroni's state in Endpoints, which the user `tenant` may write too. */
function withEndpoints(namespace: TestNamespace, replicas: number): object[] {
  const podIp = '"valueFrom":{"fieldRef":{"fieldPath":"status.podIP"}}}';
  const text = exampleWith(namespace, replicas)
    .replace('"selector":{"app":"postgresql","role":"master"},', '')
    .replace('  scope_label:', '  use_endpoints: true\\n  scope_label:')
    .replace(podIp, `${podIp},{"name":"PATRONI_KUBERNETES_POD_IP",${podIp}`)
    .replace('["configmaps"],"verbs":[', '["endpoints"],"verbs":["delete",')
    .replace('"subjects":[', '"subjects":[{"kind":"ServiceAccount","name":"tenant"},');
  return JSON.parse(text) as object[];
}

/** Its refresh is refused, with steps. */
export const patroniWithEndpoints: RefreshedDatabase = {
  ...postgresql,
  name: 'endpoints',
  start: (namespace) => startProduction(namespace, withEndpoints(namespace, 3)),
  startSmall: (namespace) => startPostgresql(namespace, withEndpoints(namespace, 1), [0]),
  otherSecret: '',
};

async function startMongodb(namespace: TestNamespace, members: number) {
  const shop = await mongodbIn(namespace).create({ members });
  await shop.ready();
}

const mongodb: RefreshedDatabase = {
  name: 'mongodb',
  word: 'mongodb/shop',
  members: ['shop-0', 'shop-1', 'shop-2'],
  images: ['mongodb'],
  start: (namespace) => startMongodb(namespace, 3),
  startSmall: (namespace) => startMongodb(namespace, 1),
  async insert(namespace, id) {
    const primary = await namespace.until('there is a primary', () =>
      namespace
        .podNames((pod) => isRunning(pod) && !!pod.metadata.labels?.['databases.ordinal.dev/role'])
        .at(0),
    );
    const shop = mongodbIn(namespace);
    const password = await shop.secret('user-admin', 'password');
    await shop.at(primary, (run) => shop.insert(run, id), [password, 'admin', 'admin']);
  },
  async rowsIn(namespace, pod) {
    const find = { find: 'rows', batchSize: 1_000_000, $readPreference: { mode: 'nearest' } };
    const { cursor } = await mongodbIn(namespace).at(pod, (run) =>
      run<{ cursor: { firstBatch: { _id: number }[] } }>(find, 'shop'),
    );
    return cursor.firstBatch.map(({ _id }) => _id);
  },
  connection: /"Connection accepted","attr":\{"remote":"([\d.]+):/g,
};

export const refreshedDatabases = [redis, postgresql, mongodb];
