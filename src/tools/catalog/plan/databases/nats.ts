// NATS with JetStream.
import type { Database } from '../database.ts';

export const NATS: Database = {
  name: 'NATS',
  image: /^nats(-server)?$/,
  members: {
    quorum: /jetstream/i,
    advice:
      'Lower the replicas of the streams, and remove each server from the JetStream cluster first.',
  },
  shutdown: 'In lame duck mode, the server closes its connections over two minutes by default.',
  protocol: {
    name: 'nats',
    ports: [4222],
    portName: /^(tcp-)?(nats|client)$/,
    command: /(^|[\s/])nats-server(\s|$)/,
    users: [''],
    forwardsWrites: true,
    syncSettings: 'sync_interval: always',
  },
  logSigns: [
    {
      sign: /JetStream has not established contact with a meta leader/,
      cause: 'quorum',
      endedBy: /JetStream cluster (new )?metadata leader/,
    },
  ],
  otherKinds: /^NatsCluster\./,
  forgetsPassword: true,
  mayBeCache: true,
  peers: {
    stored: false,
    ties: [{ sign: /nats(-route)?:\/\/\S{1,300}:6222\b/, clause: 'they form a cluster of NATS' }],
  },
  category: 'log',
};
