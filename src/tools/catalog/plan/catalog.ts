// All databases and applications that `lint`, `check` and `why` know, and how they are recognized.
import { AUTHENTIK } from './applications/authentik.ts';
import { GITLAB } from './applications/gitlab.ts';
import { NEXTCLOUD } from './applications/nextcloud.ts';
import { SONARQUBE } from './applications/sonarqube.ts';
import { TELEPORT } from './applications/teleport.ts';
import type { Database, Protocol } from './database.ts';
import { CASSANDRA } from './databases/cassandra.ts';
import { CLICKHOUSE } from './databases/clickhouse.ts';
import { COCKROACHDB } from './databases/cockroachdb.ts';
import { CONSUL } from './databases/consul.ts';
import { COUCHDB } from './databases/couchdb.ts';
import { DRAGONFLY } from './databases/dragonfly.ts';
import { ELASTICSEARCH } from './databases/elasticsearch.ts';
import { ETCD } from './databases/etcd.ts';
import { FALKORDB } from './databases/falkordb.ts';
import { INFLUXDB } from './databases/influxdb.ts';
import { KAFKA } from './databases/kafka.ts';
import { KEYDB } from './databases/keydb.ts';
import { KVROCKS } from './databases/kvrocks.ts';
import { MARIADB } from './databases/mariadb.ts';
import { MEILISEARCH } from './databases/meilisearch.ts';
import { MINIO } from './databases/minio.ts';
import { MONGODB } from './databases/mongodb.ts';
import { MYSQL } from './databases/mysql.ts';
import { NATS } from './databases/nats.ts';
import { NEO4J } from './databases/neo4j.ts';
import { OPENSEARCH } from './databases/opensearch.ts';
import { POSTGRESQL } from './databases/postgresql.ts';
import { QDRANT } from './databases/qdrant.ts';
import { RABBITMQ } from './databases/rabbitmq.ts';
import { REDIS } from './databases/redis.ts';
import { REDPANDA } from './databases/redpanda.ts';
import { RUSTFS } from './databases/rustfs.ts';
import { SCYLLADB } from './databases/scylladb.ts';
import { SOLR } from './databases/solr.ts';
import { VALKEY } from './databases/valkey.ts';
import { VAULT } from './databases/vault.ts';
import { ZOOKEEPER } from './databases/zookeeper.ts';
import { CLIENT_IMAGE, COMPANION_NAME_PATTERN, parseImage, PROXY_NAME_PATTERN } from './image.ts';
import { ANY_HTTP_SERVER } from './servers/http.ts';
import { REGISTRY } from './servers/registry.ts';
import { VICTORIAMETRICS } from './servers/victoriametrics.ts';
import { WEBDAV } from './servers/webdav.ts';
import type { WorkloadName } from './workload-names.ts';

export const CATALOG: readonly Database[] = [
  CASSANDRA,
  CLICKHOUSE,
  COCKROACHDB,
  CONSUL,
  COUCHDB,
  DRAGONFLY,
  ELASTICSEARCH,
  ETCD,
  FALKORDB,
  INFLUXDB,
  KAFKA,
  KEYDB,
  KVROCKS,
  MARIADB,
  MEILISEARCH,
  MINIO,
  MONGODB,
  MYSQL,
  NATS,
  NEO4J,
  OPENSEARCH,
  POSTGRESQL,
  QDRANT,
  RABBITMQ,
  REDIS,
  REDPANDA,
  RUSTFS,
  SCYLLADB,
  SOLR,
  VALKEY,
  VAULT,
  ZOOKEEPER,
  AUTHENTIK,
  GITLAB,
  NEXTCLOUD,
  SONARQUBE,
  TELEPORT,
];

/**
 * Servers of which only the protocol is known, so `lint` and `why` do not take them for databases.
 */
const SERVERS: readonly Database[] = [REGISTRY, VICTORIAMETRICS, WEBDAV, ANY_HTTP_SERVER];

interface HasImage {
  readonly image?: string | undefined;
}

/** The database or the application that an image runs. */
export function catalogEntryOf(container: HasImage): Database | undefined {
  if (!ENTRIES.has(container)) ENTRIES.set(container, findIn(CATALOG, container));
  return ENTRIES.get(container);
}

/** Caches `catalogEntryOf`, because most rules of `lint` call it for every container. */
const ENTRIES = new WeakMap<HasImage, Database | undefined>();

function findIn(entries: readonly Database[], { image }: HasImage): Database | undefined {
  const { owner, name, tag } = parseImage(image);
  const isOtherProgram = [COMPANION_NAME_PATTERN, PROXY_NAME_PATTERN, CLIENT_IMAGE].some(
    (pattern) => pattern.test(name),
  );
  return entries.find(
    (entry) =>
      (entry.repository?.test(`${owner}/${name}`) ||
        (!isOtherProgram && entry.image?.test(name))) &&
      !entry.otherTags?.test(tag),
  );
}

/** As `catalogEntryOf`, but without applications. */
export function databaseOf(container: HasImage): Database | undefined {
  const entry = catalogEntryOf(container);
  return entry?.application ? undefined : entry;
}

/** The entry of `SERVERS` that an image runs. */
export const plainServerOf = (container: HasImage) => findIn(SERVERS, container);

/**
 * The database that each workload of `ordinal check` was written for. Other databases may speak the
 * same protocol.
 */
export const DATABASE_OF_WORKLOAD: Readonly<Record<WorkloadName, Database>> = {
  postgres: POSTGRESQL,
  mysql: MYSQL,
  redis: REDIS,
  mongodb: MONGODB,
  etcd: ETCD,
  s3: MINIO,
  elasticsearch: ELASTICSEARCH,
  kafka: KAFKA,
  rabbitmq: RABBITMQ,
  nats: NATS,
  zookeeper: ZOOKEEPER,
  registry: REGISTRY,
  influxdb: INFLUXDB,
  victoriametrics: VICTORIAMETRICS,
  clickhouse: CLICKHOUSE,
  couchdb: COUCHDB,
  vault: VAULT,
  meilisearch: MEILISEARCH,
  webdav: WEBDAV,
  http: ANY_HTTP_SERVER,
};

export const PROTOCOLS = Object.fromEntries(
  [...CATALOG, ...SERVERS].flatMap(({ protocol }) => (protocol ? [[protocol.name, protocol]] : [])),
) as Readonly<Record<WorkloadName, Protocol>>;
