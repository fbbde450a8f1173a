// Solr.
import type { Database } from '../database.ts';
import { REINDEX_ADVICE } from '../upgrade-advice.ts';

/** Before version 8, the image kept its cores beside the program. */
const directoryOf = (major: number) => (major === 0 || major >= 8 ? '/var/solr' : undefined);

export const SOLR: Database = {
  name: 'Solr',
  image: /^solr$/,
  files: {
    names: ['write.lock', 'segments_*', 'tlog.*'],
    directories: { official: directoryOf },
    sources: {
      official: ['apache/solr-docker', '9.9/Dockerfile'],
    },
    volume: directoryOf,
    startsAsUser: true,
    subdirectories: { data: 'files' },
  },
  versions: { digits: 1, opens: 'next', advice: REINDEX_ADVICE },
  members: {
    isSharded: true,
    advice: 'Move the replicas of the collections to other nodes first.',
  },
  peers: { stored: false },
};
