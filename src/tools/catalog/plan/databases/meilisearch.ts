// Meilisearch.
import type { Database } from '../database.ts';
import { DUMP_ADVICE } from '../upgrade-advice.ts';

export const MEILISEARCH: Database = {
  name: 'Meilisearch',
  image: /^meilisearch$/,
  official: /^getmeili\//,
  files: {
    names: ['data.mdb', 'lock.mdb'],
    alwaysWrites: true,
    // The images before version 1 differ.
    directories: { official: (major) => (major >= 1 ? '/meili_data' : undefined) },
    sources: {
      official: ['meilisearch/meilisearch', 'Dockerfile'],
    },
    subdirectories: { 'data.ms': 'files' },
  },
  versions: {
    digits: 2,
    longerFrom: '1.13.2',
    opens: 'none',
    converter: /dumpless.upgrade|upgrade.db$/i,
    oldestConverted: '1.12',
    advice: DUMP_ADVICE,
  },
  protocol: {
    name: 'meilisearch',
    ports: [7700],
    hasCommonPort: true,
    portName: /^(http|meilisearch)$/,
    command: /(^|exec )(\S*\/)?meilisearch(\s|$)/m,
    users: [''],
    passwordSetting: /^(MEILI_MASTER_KEY|master-key)$/,
    http: {
      headers: { Authorization: 'Bearer $PASSWORD' },
      // The response means that the task is in the queue, which is on disk.
      write: {
        request: 'POST /indexes/ordinal-check/documents?primaryKey=id',
        body: '[{"id":$ID}]',
      },
      read: { request: 'GET /indexes/ordinal-check/documents?limit=10000000' },
      ids: '"id":(\\d+)',
    },
  },
  logSigns: [
    { sign: /database version .* is incompatible with your current engine/, cause: 'version' },
  ],
  peers: { stored: false },
};
