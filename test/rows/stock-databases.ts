// The databases of the table, as their official images run them, and how each is asked for rows.
import { connectToPod } from 'ordinalset';
import { commandRunnerFor, type RunCommand } from '../../operators/mongodb/session.ts';
import type { TestNamespace } from '../scenarios/test-namespace.ts';

export interface StockDatabase {
  readonly name: string;
  /** Its name in test/real/images.sh. */
  readonly testImage: string;
  readonly image: string;
  readonly port: number;
  readonly env: Readonly<Record<string, string>>;
  /** Where it keeps its files by default. */
  readonly directory: string;
  /** What it needs in addition to start on a PVC there. */
  readonly envOnPvc?: Readonly<Record<string, string>>;
  /** Where users mount its PVC by mistake. */
  readonly wrongPath: string;
  /** By default it writes its rows to disk only now and then, and when it stops. */
  readonly savesLate?: true;
  /** The catalog does not know it, so only the commands that look at its files protect it. */
  readonly isUnknown?: true;
  readonly args?: readonly string[];
  /** The files of a ConfigMap, which all containers mount at `/etc/db`. */
  readonly settings?: Readonly<Record<string, string>>;
  /** The command of a container with the same image, which is listed before the server. */
  readonly sidecar?: readonly string[];
  /** Writes `ROWS` rows with this mark, and resolves when they are acknowledged. */
  write(namespace: TestNamespace, mark: string): Promise<unknown>;
  /** Rejects if the server does not answer. A missing table has no rows. */
  count(namespace: TestNamespace, mark: string): Promise<number>;
  /** A shell command that prints that count, if the image has a client. */
  readonly countCommand?: (mark: string) => string;
}

/** With a hundred changes, Redis would save by itself after five minutes. */
export const ROWS = 20;
export const MEMBER = 'db-0';

const IDS = Array.from({ length: ROWS }, (_, id) => id);
const PASSWORD = 'for-tests';

function withClient(writeCommand: (mark: string) => string, countCommand: typeof writeCommand) {
  return {
    countCommand,
    write: (namespace, mark) => namespace.shell(MEMBER, writeCommand(mark)),
    async count(namespace, mark) {
      const answer = await namespace.shell(MEMBER, countCommand(mark));
      if (!/^\d+$/.test(answer)) throw new Error(`the answer is not a count: ${answer}`);
      return Number(answer);
    },
  } satisfies Partial<StockDatabase>;
}

function withSql(client: string, ...setup: string[]) {
  const table = 'create table if not exists ledger (mark text, id int)';
  const run = (query: string) => `${client} "${[...setup, table, query].join('; ')}"`;
  return withClient(
    (mark) => run(`insert into ledger values ${IDS.map((id) => `('${mark}', ${id})`).join()}`),
    (mark) => run(`select count(*) from ledger where mark = '${mark}'`),
  );
}

const postgres: StockDatabase = {
  name: 'postgres',
  testImage: 'postgres',
  image: 'postgres:17',
  port: 5432,
  env: { POSTGRES_PASSWORD: PASSWORD },
  directory: '/var/lib/postgresql/data',
  // initdb refuses a directory with lost+found.
  envOnPvc: { PGDATA: '/var/lib/postgresql/data/pgdata' },
  wrongPath: '/data',
  ...withSql('psql -h 127.0.0.1 -U postgres -qAt -c'),
};

const mariadb: StockDatabase = {
  name: 'mariadb',
  testImage: 'stock-mariadb',
  image: 'mariadb:10.11',
  port: 3306,
  env: { MARIADB_ROOT_PASSWORD: PASSWORD },
  directory: '/var/lib/mysql',
  wrongPath: '/var/lib/mariadb',
  ...withSql(`mariadb -uroot -p${PASSWORD} -Nse`, 'create database if not exists shop', 'use shop'),
};

const REDIS_CLI = 'env ${CLIENT_SECRET:+"REDISCLI_AUTH=$CLIENT_SECRET"} redis-cli -e';

const redis: StockDatabase = {
  name: 'redis',
  testImage: 'stock-redis',
  image: 'redis:7',
  port: 6379,
  env: {},
  directory: '/data',
  wrongPath: '/var/lib/redis',
  savesLate: true,
  ...withClient(
    (mark) => `${REDIS_CLI} sadd ${mark} ${IDS.join(' ')}`,
    (mark) => `${REDIS_CLI} scard ${mark}`,
  ),
};

const MONGODB_PORT = 27_017;
const ANSWER_MS = 30_000;

async function atMongodb<T>(
  { cluster, name }: TestNamespace,
  act: (run: RunCommand) => Promise<T>,
): Promise<T> {
  const signal = AbortSignal.timeout(ANSWER_MS);
  const target = { namespace: name, pod: MEMBER, port: MONGODB_PORT, signal };
  const stream = await connectToPod(cluster.api.connection, target);
  try {
    return await act(commandRunnerFor(stream));
  } finally {
    stream.destroy();
  }
}

const mongo: StockDatabase = {
  name: 'mongo',
  testImage: 'mongodb',
  image: 'mongo:8.0',
  port: MONGODB_PORT,
  // With the value of the official image, mongod 8 exits on Linux 6.19 and later.
  env: { GLIBC_TUNABLES: 'glibc.pthread.rseq=1' },
  directory: '/data/db',
  wrongPath: '/var/lib/mongodb',
  write(namespace, mark) {
    const documents = IDS.map((id) => ({ mark, id }));
    const insert = { insert: 'ledger', documents, writeConcern: { j: true } };
    return atMongodb(namespace, (run) => run(insert, 'shop'));
  },
  async count(namespace, mark) {
    const count = { count: 'ledger', query: { mark } };
    return (await atMongodb(namespace, (run) => run<{ n: number }>(count, 'shop'))).n;
  },
};

export const STOCK_DATABASES = { postgres, mariadb, redis, mongo };

const atClickhouse = (query: string) =>
  `clickhouse-client -h 127.0.0.1 -n -q "create table if not exists ledger (mark String, id Int32) engine = MergeTree order by id; ${query}"`;

export const clickhouse: StockDatabase = {
  name: 'clickhouse',
  testImage: 'clickhouse',
  image: 'clickhouse/clickhouse-server:18.16',
  port: 8123,
  env: {},
  directory: '/var/lib/clickhouse',
  wrongPath: '/data',
  ...withClient(
    (mark) => atClickhouse(`insert into ledger select '${mark}', number from numbers(${ROWS})`),
    (mark) => atClickhouse(`select count() from ledger where mark = '${mark}'`),
  ),
};

const sqlite: StockDatabase = {
  name: 'sqlite',
  testImage: 'notes',
  image: 'localhost/notes:1',
  port: 8080,
  env: {},
  directory: '/var/lib/notes',
  wrongPath: '/data',
  isUnknown: true,
  ...withSql('sqlite3 /var/lib/notes/notes.db'),
};

const UNTIL_TERM = 'trap "exit 0" TERM;';

const postgresWithSidecar: StockDatabase = {
  ...postgres,
  name: 'postgres-sidecar',
  sidecar: [
    'sh',
    '-c',
    `${UNTIL_TERM} while :; do sleep 3600 & wait $!; pg_dump -h 127.0.0.1 -U postgres >/tmp/dump.sql; done`,
  ],
};

const redisWithSentinel: StockDatabase = {
  ...redis,
  name: 'redis-sentinel',
  args: ['redis-server', '/etc/db/redis.conf'],
  settings: {
    'redis.conf': 'maxmemory 100mb\n',
    'sentinel.conf': 'port 26379\ndir /tmp\nsentinel monitor db 127.0.0.1 6379 1\n',
  },
  sidecar: [
    'sh',
    '-c',
    'cp /etc/db/sentinel.conf /tmp && exec redis-server /tmp/sentinel.conf --sentinel',
  ],
};

/** These run only as a sound set and with a wrong path. */
export const FURTHER_DATABASES = [clickhouse, sqlite, postgresWithSidecar, redisWithSentinel];
