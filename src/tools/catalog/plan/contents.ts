// Tells from a server's image how much the loss of its volume matters, and what dumps its data.
import { databaseOf } from './catalog.ts';
import type { Database } from './database.ts';
import { imageNameOf } from './image.ts';

/** A `log` is that of a message broker, whose members have copies of each other's data. */
export type DataCategory = 'database' | 'cache' | 'metrics' | 'log';

const CACHES = /^(redis|valkey|keydb|dragonfly|memcached|varnish)(-|$)/;
const METRICS =
  /^(prometheus|alertmanager|thanos|victoria-(metrics|logs)|vm(storage|select|agent)|mimir|cortex|loki|tempo|pyroscope|netdata)$/;
const BROKERS = new Set(['Kafka', 'Redpanda', 'NATS', 'RabbitMQ', 'ZooKeeper']);

export const contentOfDatabase = ({ name }: Database): DataCategory =>
  BROKERS.has(name) ? 'log' : 'database';

/** Undefined for an unknown program. */
export function dataCategoryOf(container: {
  readonly image?: string | undefined;
}): DataCategory | undefined {
  const name = imageNameOf(container);
  const database = databaseOf(container);
  if (METRICS.test(name)) return 'metrics';
  if (CACHES.test(name)) return 'cache';
  return database && contentOfDatabase(database);
}

/**
 * Whether the database overwrites its files, so that they cannot be copied while it runs. An object
 * store, for example, writes each file only once.
 */
export const changesFilesInPlace = ({ name, mayBeCache }: Database) =>
  !mayBeCache && name !== 'MinIO' && name !== 'RustFS';

const OF_MYSQL =
  /mysql(dump|pump)|mariadb-(dump|backup)|mariabackup|mydumper|xtrabackup|mysql-backup/;

/** The programs and images that export a database, by its name. */
export const DUMP_PROGRAMS: Readonly<Record<string, RegExp>> = {
  PostgreSQL: /pg_dump|pg_basebackup|postgres(ql)?-backup/,
  MySQL: OF_MYSQL,
  MariaDB: OF_MYSQL,
  MongoDB: /mongodump/,
  etcd: /etcdctl\b.{0,300}snapshot\W+save/,
  Vault: /raft\W+snapshot\W+save/,
  Consul: /consul\W+snapshot\W+save/,
  ClickHouse: /clickhouse-backup/,
  InfluxDB: /influxd?\W+backup/,
  Elasticsearch: /elasticdump|\/_snapshot\//,
  OpenSearch: /elasticdump|\/_snapshot\//,
};
