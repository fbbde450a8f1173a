// Cassandra.
import type { Database } from '../database.ts';
import { STEPWISE } from '../upgrade-advice.ts';

export const CASSANDRA = {
  name: 'Cassandra',
  image: /^cassandra$/,
  versions: {
    digits: 1,
    opens: 'next',
    latest: '5',
    advice: `Run nodetool upgradesstables after each step. ${STEPWISE}`,
  },
  files: {
    directories: { official: '/var/lib/cassandra', Bitnami: '/bitnami/cassandra/data' },
    volume: '/var/lib/cassandra',
    owner: { user: 999 },
  },
  members: {
    isSharded: true,
    advice: 'Run `nodetool decommission` in one member at a time, before its pod is deleted.',
  },
  shutdown: 'The server writes its memtables to disk before it stops.',
  otherKinds: /^(CassandraDatacenter|K8ssandraCluster)\./,
} satisfies Database;
