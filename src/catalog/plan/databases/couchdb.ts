// CouchDB.
import type { Database } from '../database.ts';
import { STEPWISE } from '../upgrade-advice.ts';

export const COUCHDB: Database = {
  name: 'CouchDB',
  image: /^couchdb$/,
  versions: { digits: 1, opens: 'next', advice: STEPWISE },
  members: {
    isSharded: true,
    advice: 'Move the shards away, and remove each node from the cluster first.',
  },
  forgetsPassword: true,
};
