// ScyllaDB.
import type { Database } from '../database.ts';
import { CASSANDRA } from './cassandra.ts';

export const SCYLLADB: Database = {
  name: 'ScyllaDB',
  image: /^scylla(-enterprise)?$/,
  members: CASSANDRA.members,
  otherKinds: /^ScyllaCluster\./,
};
