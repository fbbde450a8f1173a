// Cassandra.
import type { Database } from '../database.ts';
import { OPERATOR_REJECTS, type Operator } from '../operator.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';

const ORDINAL: Operator = {
  name: "Ordinal's operator",
  kind: 'Cassandra.databases.ordinal.dev',
  version: ['spec.version'],
  changes: [
    { fields: ['spec.storage'], when: 'shrinks', ...OPERATOR_REJECTS },
    { fields: ['spec.datacenter', 'spec.racks[]'], when: 'changes', ...OPERATOR_REJECTS },
  ],
  deletesClaims: { if: { fields: ['spec.whenDeleted'], value: /^Delete$/ } },
  endings: ['-ca', '-nodes', '-superuser'],
};

export const CASSANDRA = {
  name: 'Cassandra',
  image: /^cassandra$/,
  versions: {
    digits: 1,
    opens: 'next',
    latest: '5',
    advice: `Run nodetool upgradesstables after each step. ${STEPWISE_ADVICE}`,
  },
  files: {
    names: ['CommitLog-*.log', '*-Data.db'],
    alwaysWrites: true,
    directories: { official: '/var/lib/cassandra', Bitnami: '/bitnami/cassandra/data' },
    sources: {
      official: ['docker-library/cassandra', 'Dockerfile.template'],
      Bitnami: [
        'bitnami/containers',
        'bitnami/cassandra/5.0/debian-12/rootfs/opt/bitnami/scripts/cassandra-env.sh',
      ],
    },
    volume: '/var/lib/cassandra',
    subdirectories: { data: 'files', commitlog: 'commit log' },
    owner: { user: 999 },
  },
  space: {
    filledBy:
      'snapshots, which it also takes before each DROP and TRUNCATE. List them with nodetool listsnapshots, and remove those that you do not need with nodetool clearsnapshot',
    neverDelete: 'SSTables or the commit log',
  },
  members: {
    isSharded: true,
    advice: 'Run `nodetool decommission` in one member at a time, before its pod is deleted.',
  },
  shutdown: 'The server writes its memtables to disk before it stops.',
  operators: [ORDINAL],
  otherKinds: /^(CassandraDatacenter|K8ssandraCluster)\./,
  peers: { stored: { byPodIp: {}, isCertain: true }, holdsOwnName: true },
  clients: /cqlsh|nodetool/,
} satisfies Database;
