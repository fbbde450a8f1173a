// What the data of each database records about its members. A copy of such data leads to the
// original's members. The other databases of the catalog take their peers from their settings at
// each start, or have none.

import { REPLICA_SET_OPTION } from './databases/mongodb.ts';
import { GALERA_SETTING } from './databases/mysql.ts';

export interface StoredPeers {
  /** What the messages call it, if that is not the name of the database. */
  readonly title?: string;
  /** Matches the settings under which the data holds the addresses. Absent: it always does. */
  readonly when?: RegExp;
  /** The addresses are pod IPs, unless the settings match `unless`. */
  readonly byPodIp?: { readonly unless?: RegExp };
  /** Matches the paths of the file with the addresses, which may be off the PVC. */
  readonly file?: RegExp;
  /** A failover may drop the last writes that the earlier primary has acknowledged. */
  readonly hasLossyFailover?: true;
  /** No member takes over from another, so members that are separated lose no write. */
  readonly hasNoFailover?: true;
  /** A copy is refused. Without this, only the documentation says so, and a copy gets a warning. */
  readonly isCertain?: true;
}

export interface PeerFacts {
  readonly stored?: StoredPeers;
  /** Even the data of a single member holds its name, so no other set can take it over. */
  readonly holdsOwnName?: true;
  /** The setting in which the data of a replica keeps the address of its primary. */
  readonly primarySetting?: string;
  /** Matches the files that it opens although its command does not name them. Absent: any. */
  readonly opensUnnamed?: readonly RegExp[];
  /** The server looks for its data in a directory that is named after its Erlang node. */
  readonly hasNodeDirectory?: true;
}

const CASSANDRA: PeerFacts = { holdsOwnName: true, stored: { byPodIp: {}, isCertain: true } };
const MYSQL: PeerFacts = { primarySetting: 'SOURCE_HOST or MASTER_HOST', opensUnnamed: [/\.cnf$/] };

/** The members of a cluster store each other's IP addresses in `nodes.conf`. */
const REDIS_CLUSTER: StoredPeers = {
  title: 'a Redis cluster',
  when: /cluster[-_]enabled\W+yes|REDIS_NODES=/i,
  byPodIp: {},
};
const REDIS: PeerFacts = { stored: { ...REDIS_CLUSTER, isCertain: true }, opensUnnamed: [] };

export const SENTINEL_SETTING =
  /sentinel\W+monitor\s|\.conf["']? +--sentinel\b|(redis|valkey|keydb)-(server +--sentinel\b|sentinel +\S*\.conf)/;

export const SENTINEL = {
  title: 'Sentinel',
  when: SENTINEL_SETTING,
  byPodIp: { unless: /announce-hostnames\W+yes/ },
  file: /\/[\w./-]{0,200}(sentinel[\w.-]{0,50}\.conf\b|\.conf(?= +--sentinel\b))|(?<=-sentinel )\/[\w./-]+/g,
  hasLossyFailover: true,
  isCertain: true,
} satisfies StoredPeers;

/** These coordinate a database, often from a set of their own. Their settings identify them. */
export const COORDINATORS: readonly (StoredPeers & { readonly title: string })[] = [
  SENTINEL,
  { title: 'ClickHouse Keeper', when: /raft_configuration/ },
];

/** What makes more of a member's host name than the address of a fixed primary, as a clause. */
export const CLUSTER_SETTINGS: readonly (readonly [clause: string, sign: RegExp])[] = [
  ['they form a Galera cluster', GALERA_SETTING],
  ['they form a replication group', /group[-_]replication/i],
  ['repmgr fails over between them', /repmgr/i],
  ['a failover manager runs beside them', /pg_autoctl|stolon-|\borchestrator\b|\bxenon\b/i],
  ['Sentinel fails over between them', /get-master-addr-by-name|SENTINEL_HOST|\b26379\b/i],
  [
    'a script can promote a replica',
    /pg_ctl\b.{0,200} promote|pg_promote|(replica|slave)of no one/i,
  ],
  ['each of them accepts writes', /(active-replica|multi-master)\W+yes/],
  ['they form a cluster of NATS', /nats(-route)?:\/\/\S{1,300}:6222\b/],
  ['they hold shards of ClickHouse', /remote_servers/],
];

/** By the name of the catalog's entry. */
export const PEER_FACTS: Readonly<Record<string, PeerFacts>> = {
  Cassandra: CASSANDRA,
  CockroachDB: { stored: { when: /--join\b|COCKROACH_JOIN/ } },
  Consul: { stored: { byPodIp: {} } },
  // The shard maps name the nodes.
  CouchDB: { stored: { when: /NODENAME=|-s?name\s|seedlist/ } },
  etcd: { holdsOwnName: true, stored: { isCertain: true } },
  // A static quorum is in the settings. A dynamic one is in the metadata log.
  Kafka: { stored: { when: /controller[._]quorum[._]bootstrap[._]servers/i } },
  KeyDB: { stored: REDIS_CLUSTER, opensUnnamed: [] },
  // It saves the topology in `nodes.conf`, as kvrocks.conf in apache/kvrocks describes.
  Kvrocks: {
    stored: {
      when: /^(?![^]*persist-cluster-nodes-enabled\W+no)[^]*cluster-enabled\W+yes/,
      hasNoFailover: true,
    },
  },
  MariaDB: MYSQL,
  MongoDB: {
    holdsOwnName: true,
    stored: { when: REPLICA_SET_OPTION, isCertain: true },
    opensUnnamed: [],
  },
  MySQL: MYSQL,
  PostgreSQL: { primarySetting: 'primary_conninfo', opensUnnamed: [/\.conf$/] },
  Qdrant: { stored: { when: /--(uri|bootstrap)\b|CLUSTER__ENABLED=true|\bp2p:/ } },
  RabbitMQ: { holdsOwnName: true, hasNodeDirectory: true, stored: { isCertain: true } },
  Redis: REDIS,
  Redpanda: { stored: {} },
  ScyllaDB: CASSANDRA,
  Valkey: { stored: REDIS_CLUSTER, opensUnnamed: [] },
  Vault: { stored: { when: /storage\W+raft\b/ } },
  ZooKeeper: { stored: { when: /reconfig_?enabled\W+(true|yes)|dynamicConfigFile/i } },
};
