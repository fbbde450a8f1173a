// Loads the driver of a protocol. The build makes one agent for each, without the other drivers.
import type { DriverName } from '../../catalog/plan/workload-names.ts';
import type { Driver } from './driver.ts';

const DRIVERS: Readonly<Record<DriverName, () => Promise<{ driver: Driver }>>> = {
  postgres: () => import('./drivers/postgres.ts'),
  mysql: () => import('./drivers/mysql.ts'),
  redis: () => import('./drivers/redis.ts'),
  mongodb: () => import('./drivers/mongodb.ts'),
  etcd: () => import('./drivers/etcd.ts'),
  s3: () => import('./drivers/s3.ts'),
  elasticsearch: () => import('./drivers/elasticsearch.ts'),
  kafka: () => import('./drivers/kafka.ts'),
  rabbitmq: () => import('./drivers/rabbitmq.ts'),
  nats: () => import('./drivers/nats.ts'),
  zookeeper: () => import('./drivers/zookeeper.ts'),
  http: () => import('./drivers/http.ts'),
};

export const loadDriver = async (name: DriverName): Promise<Driver> =>
  (await DRIVERS[name]()).driver;
