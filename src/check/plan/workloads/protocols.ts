// How the servers of each protocol are recognized, and what their clients assume by default.
import type { WorkloadName } from './workload-names.ts';

export interface Protocol {
  /** The usual ports for clients. The first is the default. */
  readonly ports: readonly [number, ...number[]];
  /** Unrelated programs use the same port, so it does not identify a server. */
  readonly hasCommonPort?: true;
  readonly portName: RegExp;
  /** Matches the last part of the name of a server's image. */
  readonly image: RegExp;
  /** Matches a command that starts a server. */
  readonly command: RegExp;
  /** Matches the path at which only such a server mounts its volume. */
  readonly dataPath?: RegExp;
  /** Matches the name of a variable or an option that sets the port for clients. */
  readonly portSetting?: RegExp;
  /** The users to try with a password that names none. The empty name means no user. */
  readonly users: readonly string[];
  /** The login of a server that was not configured. */
  readonly defaultLogin?: { readonly user: string; readonly password?: string };
  /** Every member accepts writes and passes them on to the leader. */
  readonly forwardsWrites?: true;
}

export const PROTOCOLS: Readonly<Record<WorkloadName, Protocol>> = {
  postgres: {
    ports: [5432],
    portName: /^(tcp-)?(postgres(ql)?|pg(sql)?)$/,
    image: /postgres|^(postgis|pgvecto|vectorchord|timescaledb|patroni|spilo|citus|paradedb)/,
    command: /(^|exec )(\S*\/)?(postgres|postmaster|patroni)(\s|$)/m,
    dataPath: /^\/(var\/lib\/(postgresql|pgsql)|bitnami\/postgresql|pgdata)(\/|$)/,
    portSetting: /^(PGPORT|POSTGRESQL_PORT_NUMBER)$/,
    users: ['postgres'],
    defaultLogin: { user: 'postgres' },
  },
  mysql: {
    ports: [3306],
    portName: /^(tcp-)?(mysql|mariadb)$/,
    image: /^(mysql|mariadb)|^percona(-server|-xtradb-cluster)?$/,
    command: /(^|[\s/])(mysqld|mariadbd)(_safe)?(\s|$)/,
    dataPath: /^\/(var\/lib\/mysql|bitnami\/(mysql|mariadb))(\/|$)/,
    portSetting: /^(MYSQL_TCP_PORT|(MYSQL|MARIADB)_PORT_NUMBER|port)$/,
    users: ['root'],
    defaultLogin: { user: 'root' },
  },
  redis: {
    ports: [6379],
    portName: /^(tcp-)?(redis|valkey|keydb|dragonfly)(-tls)?$/,
    image: /^(redis|valkey|keydb|dragonfly|kvrocks|falkordb)(-|$)/,
    command: /(^|[\s/])(redis|valkey|keydb)-server(\s|$)/,
    portSetting: /^((REDIS|VALKEY|KEYDB)_(TLS_)?PORT(_NUMBER)?|(tls-)?port)$/,
    users: [''],
  },
  mongodb: {
    ports: [27_017, 27_018, 27_019],
    portName: /^(tcp-)?mongo(s|d|db)?$/,
    image: /^mongo(d|db)?(-|$)|^percona-server-mongodb$/,
    command: /(^|[\s/])mongo[ds](\s|$)/,
    portSetting: /^(MONGODB_PORT_NUMBER|port)$/,
    users: ['root', 'admin'],
  },
  etcd: {
    ports: [2379],
    portName: /^(etcd(-client)?|client)$/,
    image: /^etcd(-|$)/,
    command: /(^|exec )(\S*\/)?etcd(\s|$)/m,
    users: ['root'],
    forwardsWrites: true,
  },
  s3: {
    ports: [9000],
    hasCommonPort: true,
    portName: /^((minio|s3)(-api|-port)?|api|endpoint)$/,
    image: /^(minio|rustfs)(-|$)/,
    command: /(^|[\s/])minio server\s/,
    users: [],
    defaultLogin: { user: 'minioadmin', password: 'minioadmin' },
    forwardsWrites: true,
  },
  elasticsearch: {
    ports: [9200],
    portName: /^(https?|rest(-api)?)$/,
    image: /^(elasticsearch|opensearch)(-|$)/,
    command: /(^|exec )(\S*\/)?(elasticsearch|opensearch)(\s|$)/m,
    dataPath: /^\/usr\/share\/(elasticsearch|opensearch)\/data/,
    users: ['elastic', 'admin'],
    defaultLogin: { user: 'admin', password: 'admin' },
    forwardsWrites: true,
  },
  kafka: {
    ports: [9092, 9093],
    portName: /^(tcp-)?(kafka|clients?|broker|plain(text)?)$/,
    image: /^((cp-)?kafka(-native)?|cp-server|redpanda)$/,
    command: /kafka-server-start|kafka\.Kafka(\s|$)/,
    users: ['user', 'admin'],
    forwardsWrites: true,
  },
  rabbitmq: {
    ports: [5672, 5671],
    portName: /^amqps?(-ssl|-tls)?$/,
    image: /^rabbitmq(-|$)/,
    command: /(^|[\s/])rabbitmq-server(\s|$)/,
    dataPath: /^\/var\/lib\/rabbitmq/,
    users: ['user', 'admin', 'guest'],
    defaultLogin: { user: 'guest', password: 'guest' },
    forwardsWrites: true,
  },
  nats: {
    ports: [4222],
    portName: /^(tcp-)?(nats|client)$/,
    image: /^nats(-server)?$/,
    command: /(^|[\s/])nats-server(\s|$)/,
    users: [''],
    forwardsWrites: true,
  },
  zookeeper: {
    ports: [2181, 2281],
    portName: /^(tcp-)?(client|zookeeper)(-tls)?$/,
    image: /^(cp-|kubernetes-)?zookeeper(-|$)/,
    command: /zkServer\.sh|QuorumPeerMain|zookeeper-server-start/,
    users: [''],
    forwardsWrites: true,
  },
};

export const SENTINEL_PORT = 26_379;

const anyWord = (words: string) => new RegExp(`(^|[-_])(${words.replaceAll(' ', '|')})([-_]|$)`);

/** Programs that stand between a database and its clients. */
export const PROXY = anyWord(
  '\\w*proxy\\w* pgpool2? pgbouncer pgcat pooler odyssey maxscale router',
);

/** Programs that are named after a database, or that run beside it from its image. */
export const COMPANION = anyWord(
  'exporter metrics monitor(ing)? operator backups? \\w*backrest console dashboards? ui admin ' +
    'express commander insight browser cli shell tools toolbox box connect registry rest ' +
    'reloader sidecar agent init curator manager mirror-?maker2? cruise-control',
);

/** They listen on the port of a protocol, but are not servers for which its workload was made. */
export const LOOKALIKE = anyWord(
  'clickhouse cockroach(db)? crate(db)? yugabyte questdb tidb pd vitess ferretdb ray nginx envoy ' +
    'traefik socat activemq artemis kapacitor logstash ocis opencloud',
);
