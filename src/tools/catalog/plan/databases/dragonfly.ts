// Dragonfly, which speaks the protocol of Redis.
import type { Database } from '../database.ts';
import { REDIS } from './redis.ts';

export const DRAGONFLY: Database = {
  name: 'Dragonfly',
  image: /^dragonfly(-|$)/,
  official: /^dragonflydb\//,
  files: {
    names: ['*.dfs', '*.rdb'],
    directories: { official: '/data' },
    sources: {
      official: ['dragonflydb/dragonfly', 'tools/packaging/Dockerfile.ubuntu-prod'],
    },
    option: /dir/,
  },
  command: /(^|exec )(\S*\/)?dragonfly(\s|$)/m,
  protocol: REDIS.protocol,
  otherKinds: /^Dragonfly\./,
  forgetsPassword: true,
  mayBeCache: true,
  savesOnStop: true,
  peers: { stored: false },
  category: 'cache',
};
