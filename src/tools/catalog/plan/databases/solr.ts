// Solr.
import type { Database } from '../database.ts';
import { REINDEX_ADVICE } from '../upgrade-advice.ts';

export const SOLR: Database = {
  name: 'Solr',
  image: /^solr$/,
  versions: { digits: 1, opens: 'next', advice: REINDEX_ADVICE },
  members: {
    isSharded: true,
    advice: 'Move the replicas of the collections to other nodes first.',
  },
};
