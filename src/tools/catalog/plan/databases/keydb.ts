// KeyDB, which follows Redis 6.
import type { Database } from '../database.ts';
import { BACKUP_ADVICE } from '../upgrade-advice.ts';
import { FORK_PEERS, LIKE_REDIS, REDIS } from './redis.ts';

export const KEYDB: Database = {
  name: 'KeyDB',
  image: /^keydb(-|$)/,
  official: /^eqalpha\/keydb$/,
  files: {
    names: REDIS.files.names,
    directories: { official: '/data' },
    sources: {
      official: ['Snapchat/KeyDB', 'pkg/docker/Dockerfile'],
    },
    option: /dir/,
    query: REDIS.files.query,
    defaultConfig: '/etc/keydb/keydb.conf',
  },
  ...LIKE_REDIS,
  versions: {
    patterns: [/:(?:\w+_)?v?(\d+\.\d+)/],
    digits: 1,
    opens: 'any',
    opensAfterCrash: true,
    opensFilesOf: { Redis: '6' },
    advice: BACKUP_ADVICE,
  },
  peers: {
    ...FORK_PEERS,
    ties: [{ sign: /(active-replica|multi-master)\W+yes/, clause: 'each of them accepts writes' }],
  },
  category: 'cache',
};
