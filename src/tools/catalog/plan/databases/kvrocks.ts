// Kvrocks, which speaks the protocol of Redis and keeps its data in RocksDB.
import type { Database } from '../database.ts';
import { REDIS } from './redis.ts';

export const KVROCKS: Database = {
  name: 'Kvrocks',
  image: /^kvrocks(-|$)/,
  protocol: REDIS.protocol,
  forgetsPassword: true,
};
