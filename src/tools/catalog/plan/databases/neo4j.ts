// Neo4j. Its versions since 2025 are named after the year, and open the files of 5.26.
import type { Database } from '../database.ts';

export const NEO4J: Database = {
  name: 'Neo4j',
  image: /^neo4j$/,
  files: {
    names: ['neostore*', 'checkpoint.*'],
    alwaysWrites: true,
    directories: { official: '/data' },
    sources: {
      official: ['neo4j/docker-neo4j', 'docker-image-src/5/coredb/Dockerfile-trixie'],
    },
    volume: '/data',
    subdirectories: { databases: 'files', transactions: 'transaction log' },
  },
  versions: {
    digits: 1,
    opens: 'prepared',
    series: ['3', '4', '5'],
    advice: 'Take a backup first. Up to version 5, migrate the store with neo4j-admin.',
  },
  peers: { stored: false },
};
