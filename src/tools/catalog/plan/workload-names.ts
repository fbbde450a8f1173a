// The protocols that `ordinal check` speaks. The command line imports this file, so it has no
// imports.

/** One driver serves these, with requests from the catalog, or for `http` from the user. */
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
