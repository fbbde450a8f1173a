// Redpanda, which speaks the protocol of Kafka.
import type { Database } from '../database.ts';
import { KAFKA } from './kafka.ts';

export const REDPANDA: Database = {
  name: 'Redpanda',
  image: /^redpanda$/,
  official: /^(redpandadata|vectorized)\//,
  files: {
    names: ['pid.lock', '*-v1.log'],
    alwaysWrites: true,
    directories: { official: '/var/lib/redpanda/data' },
    sources: {
      official: ['redpanda-data/redpanda', 'conf/redpanda.yaml'],
    },
  },
  members: {
    quorum: true,
    isSharded: true,
    advice: 'Decommission one broker at a time with rpk, before its pod is deleted.',
  },
  protocol: KAFKA.protocol,
  otherKinds: /^Redpanda\./,
  peers: { stored: {} },
  category: 'log',
};
