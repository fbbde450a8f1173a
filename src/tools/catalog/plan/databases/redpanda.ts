// Redpanda, which speaks the protocol of Kafka.
import type { Database } from '../database.ts';
import { KAFKA } from './kafka.ts';

export const REDPANDA: Database = {
  name: 'Redpanda',
  image: /^redpanda$/,
  members: {
    quorum: true,
    isSharded: true,
    advice: 'Decommission one broker at a time with rpk, before its pod is deleted.',
  },
  protocol: KAFKA.protocol,
  otherKinds: /^Redpanda\./,
};
