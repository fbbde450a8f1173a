// What the rules know about databases: their images, their files, and which versions open them.
import type { Container } from '../../api/generated/types.ts';

export interface Database {
  readonly name: string;
  /** The last part of the name of its images. */
  readonly image: RegExp;
  /** How many numbers of a version name a series, within which the files are compatible. */
  readonly digits: 1 | 2;
  /**
   * Which later series open the files: none, only the next one after a preparation, only the next
   * one, or any. No earlier series does.
   */
  readonly opens: 'none' | 'prepared' | 'next' | 'any';
  /** The series in their order, where they are not simply counted. */
  readonly series?: readonly string[];
  readonly advice: string;
  /** Where the official image keeps the files, and the variable that changes this. */
  readonly directory?: (major: number) => string;
  readonly variable?: string;
  /** It reads its password at each start instead of storing it. */
  readonly forgetsPassword?: true;
  /** It is often a cache, whose files need not last. */
  readonly mayBeCache?: true;
}

const DUMP = 'Dump the data with the old version, and load it into the new one on an empty PVC.';
const STEPWISE = 'Upgrade through each series in turn, as its release notes describe.';
const IN_MEMORY = { digits: 1, opens: 'any', forgetsPassword: true, mayBeCache: true } as const;

// prettier-ignore
const DATABASES: readonly Database[] = [
  { name: 'PostgreSQL', image: /^(postgres(ql)?(-repmgr)?|postgis|pgvector|timescaledb(-ha)?)$/,
    digits: 1, opens: 'none', advice: `${DUMP} pg_upgrade can convert the files instead.`,
    directory: (major) => `/var/lib/postgresql/${major >= 18 ? `${major}/docker` : 'data'}`,
    variable: 'PGDATA' },
  { name: 'MySQL', image: /^(mysql(-server)?|percona-server|percona-xtradb-cluster)$/, digits: 2,
    opens: 'next', series: ['5.5', '5.6', '5.7', '8.0', '8.4', '9.7'], advice: STEPWISE,
    directory: () => '/var/lib/mysql' },
  { name: 'MariaDB', image: /^mariadb(-galera)?$/, digits: 2, opens: 'any',
    advice: 'Shut the old version down cleanly, and run mariadb-upgrade with the new one.',
    directory: () => '/var/lib/mysql' },
  { name: 'MongoDB', image: /^(mongo(db)?(-sharded|-community-server)?|percona-server-mongodb)$/,
    digits: 2, opens: 'prepared', series: ['3.6', '4.0', '4.2', '4.4', '5.0', '6.0', '7.0', '8.0'],
    advice: `Before each step, set featureCompatibilityVersion to the running series. ${STEPWISE}`,
    directory: () => '/data/db' },
  { name: 'Elasticsearch', image: /^elasticsearch(-oss)?$/, digits: 1, opens: 'next',
    advice: `Reindex the indices that earlier series have created. ${STEPWISE}`,
    directory: () => '/usr/share/elasticsearch/data' },
  { name: 'OpenSearch', image: /^opensearch$/, digits: 1, opens: 'next',
    advice: `Reindex the indices that earlier series have created. ${STEPWISE}` },
  { name: 'RabbitMQ', image: /^rabbitmq$/, digits: 2, opens: 'next',
    series: ['3.8', '3.9', '3.10', '3.11', '3.12', '3.13', '4.2'],
    advice: `Enable all feature flags before each step. ${STEPWISE}` },
  { name: 'etcd', image: /^etcd$/, digits: 2, opens: 'next', advice: STEPWISE },
  { name: 'Cassandra', image: /^cassandra$/, digits: 1, opens: 'next',
    advice: `Run nodetool upgradesstables after each step. ${STEPWISE}`,
    directory: () => '/var/lib/cassandra' },
  { name: 'InfluxDB', image: /^influxdb$/, digits: 1, opens: 'none', advice: DUMP },
  { name: 'Neo4j', image: /^neo4j$/, digits: 1, opens: 'prepared', series: ['3', '4', '5', '2025'],
    advice: 'Migrate the store with neo4j-admin.' },
  { name: 'Meilisearch', image: /^meilisearch$/, digits: 2, opens: 'none', advice: DUMP },
  { name: 'Qdrant', image: /^qdrant$/, digits: 2, opens: 'next', advice: STEPWISE },
  { name: 'CouchDB', image: /^couchdb$/, digits: 1, opens: 'next', advice: STEPWISE,
    forgetsPassword: true },
  { name: 'CockroachDB', image: /^cockroach$/, digits: 1, opens: 'next', advice: STEPWISE },
  { name: 'Solr', image: /^solr$/, digits: 1, opens: 'next', advice: `Reindex. ${STEPWISE}` },
  { name: 'Kafka', image: /^kafka$/, digits: 1, opens: 'next', forgetsPassword: true,
    advice: `Kafka 4 needs KRaft instead of ZooKeeper. ${STEPWISE}` },
  { name: 'Redis', image: /^redis(-cluster)?$/, ...IN_MEMORY, advice: 'Take a backup first.',
    directory: () => '/data' },
  { name: 'Valkey', image: /^valkey(-cluster)?$/, ...IN_MEMORY, advice: 'Take a backup first.' },
];

function partsOf({ image = '' }: Container) {
  const [reference = ''] = image.split('@');
  const folders = reference.split('/');
  const [name = '', tag = ''] = (folders.pop() ?? '').split(':');
  const owner = folders.at(-1) ?? 'library';
  return { name, tag, isOfficial: owner === 'library' || owner.includes('.') };
}

/** `postgres` for `docker.io/library/postgres:17`. */
export const imageNameOf = (container: Container) => partsOf(container).name;

export function databaseOf(container: Container): Database | undefined {
  const { name } = partsOf(container);
  return DATABASES.find(({ image }) => image.test(name));
}

/** The numbers of the series in the tag, such as [8, 4]. Undefined if the tag does not tell. */
export function seriesOf(container: Container, { digits }: Database): number[] | undefined {
  const { name, tag } = partsOf(container);
  // The tag of an extension starts with its own version.
  const isExtension = /^(pgvector|timescaledb)/.test(name);
  const found = (isExtension ? /pg(\d+)/ : /^v?(\d+)(?:\.(\d+))?(?![\da-f])/).exec(tag);
  const numbers = found?.slice(1, 1 + digits).map(Number);
  return numbers?.every(Number.isInteger) ? numbers : undefined;
}

/** Where the files are unless a setting moves them. Other publishers choose other places. */
export function defaultDirectoryOf(container: Container): string | undefined {
  const database = databaseOf(container);
  if (!database || !partsOf(container).isOfficial) return undefined;
  return database.directory?.(seriesOf(container, database)?.[0] ?? 0);
}
