// The volumes that the images of Bitnami and Percona declare for data. They go by the image's name,
// because Bitnami's `postgresql` declares one, and its `postgresql-repmgr` does not.
import type { ImageFamily } from './database.ts';

interface VendorVolume {
  readonly family: ImageFamily;
  /** Matches the last part of the image's name. */
  readonly image: RegExp;
  readonly path: string;
  /** The repository on GitHub, and the Dockerfiles that show it. */
  readonly source: readonly [repository: string, file: string];
}

const bitnami = (name: string, version: string, path: string): VendorVolume => ({
  family: 'Bitnami',
  image: new RegExp(`^${name}$`),
  path,
  source: ['bitnami/containers', `bitnami/${name}/${version}/debian-12/Dockerfile`],
});

const percona = (image: RegExp, folder: string, path: string): VendorVolume => ({
  family: 'Percona',
  image,
  path,
  source: ['percona/percona-docker', `${folder}/Dockerfile`],
});

/**
 * Bitnami's Cassandra, ClickHouse, Elasticsearch, etcd, Kafka, MariaDB, MongoDB, MySQL, OpenSearch,
 * RabbitMQ, Redis and ZooKeeper declare none.
 */
export const VENDOR_VOLUMES: readonly VendorVolume[] = [
  bitnami('couchdb', '3', '/bitnami/couchdb'),
  bitnami('influxdb', '2', '/bitnami/influxdb'),
  bitnami('minio', '2025', '/bitnami/minio/data'),
  bitnami('postgresql', '17', '/bitnami/postgresql'),
  percona(/^percona-distribution-postgresql/, 'percona-distribution-postgresql-17', '/data/db'),
  percona(/^percona(-server)?$/, 'percona-server-8.0', '/var/lib/mysql'),
  percona(/^percona-server-mongodb$/, 'percona-server-mongodb-8.0', '/data/db'),
  percona(/^percona-xtradb-cluster$/, 'percona-xtradb-cluster-8.0', '/var/lib/mysql'),
];
