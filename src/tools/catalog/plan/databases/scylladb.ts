// ScyllaDB.
import type { Database } from '../database.ts';
import { CASSANDRA } from './cassandra.ts';

export const SCYLLADB: Database = {
  name: 'ScyllaDB',
  image: /^scylla(-enterprise)?$/,
  official: /^scylladb\//,
  files: {
    names: ['CommitLog-*.log', '*-Data.db'],
    alwaysWrites: true,
    directories: { official: '/var/lib/scylla' },
    sources: {
      official: ['scylladb/scylladb', 'conf/scylla.yaml'],
    },
    subdirectories: { data: 'files', commitlog: 'commit log' },
  },
  members: CASSANDRA.members,
  otherKinds: /^ScyllaCluster\./,
  peers: CASSANDRA.peers,
};
