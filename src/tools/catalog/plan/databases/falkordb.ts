// FalkorDB, which is a module of Redis.
import type { Database } from '../database.ts';
import { LIKE_REDIS } from './redis.ts';

export const FALKORDB: Database = {
  name: 'FalkorDB',
  image: /^falkordb(-|$)/,
  ...LIKE_REDIS,
  peers: { stored: false },
};
