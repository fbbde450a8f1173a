// Valkey, which was derived from Redis 7.2.
import type { Database } from '../database.ts';
import { BACKUP_ADVICE } from '../upgrade-advice.ts';
import { FORK_PEERS, LIKE_REDIS, REDIS } from './redis.ts';

export const VALKEY: Database = {
  name: 'Valkey',
  image: /^valkey(-|$)/,
  ...LIKE_REDIS,
  versions: {
    digits: 1,
    opens: 'any',
    opensAfterCrash: true,
    formats: ['9.2'],
    mayRefuseLater: 2,
    latest: '9',
    opensFilesOf: { Redis: '7.2', KeyDB: '6' },
    advice: BACKUP_ADVICE,
  },
  files: {
    names: REDIS.files.names,
    directories: { official: '/data' },
    sources: {
      official: ['valkey-io/valkey-container', 'Dockerfile.template'],
    },
    option: /dir/,
    query: REDIS.files.query,
  },
  otherKinds: /^Valkey(Cluster|Replication|Failover)?\./,
  peers: FORK_PEERS,
  category: 'cache',
};
