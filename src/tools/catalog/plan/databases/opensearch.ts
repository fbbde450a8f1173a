// OpenSearch, which was derived from Elasticsearch 7.10.
import type { Database } from '../database.ts';
import { REINDEX_ADVICE } from '../upgrade-advice.ts';
import { ELASTICSEARCH } from './elasticsearch.ts';

export const OPENSEARCH: Database = {
  name: 'OpenSearch',
  image: /^opensearch(-|$)/,
  official: /^opensearchproject\//,
  versions: {
    digits: 1,
    opens: 'next',
    refusesLater: 2,
    mayRefuseLater: 3,
    opensFilesOf: { Elasticsearch: '7.10' },
    advice: REINDEX_ADVICE,
  },
  files: {
    names: ELASTICSEARCH.files.names,
    alwaysWrites: true,
    noneIf: ELASTICSEARCH.files.noneIf,
    directories: { official: '/usr/share/opensearch/data', Bitnami: '/bitnami/opensearch/data' },
    sources: {
      official: [
        'opensearch-project/opensearch-build',
        'docker/release/dockerfiles/opensearch.al2023.dockerfile',
      ],
      Bitnami: ['bitnami/charts', 'bitnami/opensearch/templates/data/statefulset.yaml'],
    },
  },
  members: ELASTICSEARCH.members,
  protocol: ELASTICSEARCH.protocol,
  logSigns: ELASTICSEARCH.logSigns,
  space: ELASTICSEARCH.space,
  otherKinds: /^OpenSearchCluster\./,
  peers: { stored: false },
  dumpedBy: ELASTICSEARCH.dumpedBy,
};
