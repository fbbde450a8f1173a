// The protocols that `ordinal check` speaks. The command line imports this file, so it has no
// imports.

/**
 * The workloads that share the HTTP driver. Their requests come from the catalog, or from the user
 * for `http`.
 */
const HTTP_WORKLOAD_NAMES = [
  'registry',
  'influxdb',
  'victoriametrics',
  'clickhouse',
  'couchdb',
  'vault',
  'meilisearch',
  'webdav',
  'http',
] as const;

export const WORKLOAD_NAMES = [
  'postgres',
  'mysql',
  'redis',
  'mongodb',
  'etcd',
  's3',
  'elasticsearch',
  'kafka',
  'rabbitmq',
  'nats',
  'zookeeper',
  ...HTTP_WORKLOAD_NAMES,
] as const;

export type WorkloadName = (typeof WORKLOAD_NAMES)[number];

export type DriverName = Exclude<WorkloadName, (typeof HTTP_WORKLOAD_NAMES)[number]> | 'http';

export const driverOf = (workload: WorkloadName): DriverName =>
  HTTP_WORKLOAD_NAMES.some((name) => name === workload) ? 'http' : (workload as DriverName);
