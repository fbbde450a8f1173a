// Meilisearch.
import type { Database } from '../database.ts';
import { DUMP } from '../upgrade-advice.ts';

export const MEILISEARCH: Database = {
  name: 'Meilisearch',
  image: /^meilisearch$/,
  versions: { digits: 2, opens: 'none', converter: /dumpless.upgrade/i, advice: DUMP },
  logSigns: [
    { sign: /database version .* is incompatible with your current engine/, cause: 'version' },
  ],
};
