// Kvrocks, which speaks the protocol of Redis and keeps its data in RocksDB.
import type { Database } from '../database.ts';
import { REDIS } from './redis.ts';

export const KVROCKS: Database = {
  name: 'Kvrocks',
  image: /^kvrocks(-|$)/,
  official: /^apache\//,
  files: {
    names: ['CURRENT', 'MANIFEST-*'],
    alwaysWrites: true,
    directories: { official: '/var/lib/kvrocks' },
    sources: {
      official: ['apache/kvrocks', 'Dockerfile'],
    },
    volume: '/var/lib/kvrocks',
    startsAsUser: true,
    option: /dir/,
  },
  protocol: REDIS.protocol,
  forgetsPassword: true,
  // It saves the topology in `nodes.conf`, as kvrocks.conf in apache/kvrocks describes.
  peers: {
    stored: {
      when: /^(?![^]*persist-cluster-nodes-enabled\W+no)[^]*cluster-enabled\W+yes/,
      hasNoFailover: true,
    },
  },
};
