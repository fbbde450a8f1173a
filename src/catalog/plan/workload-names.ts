// The protocols that `ordinal check` speaks. The command line imports this file, so it has no
// imports.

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
] as const;

export type WorkloadName = (typeof WORKLOAD_NAMES)[number];
