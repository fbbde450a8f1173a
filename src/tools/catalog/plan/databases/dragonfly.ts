// Dragonfly, which speaks the protocol of Redis.
import type { Database } from '../database.ts';
import { REDIS } from './redis.ts';

export const DRAGONFLY: Database = {
  name: 'Dragonfly',
  image: /^dragonfly(-|$)/,
  protocol: REDIS.protocol,
  otherKinds: /^Dragonfly\./,
  forgetsPassword: true,
  mayBeCache: true,
};
