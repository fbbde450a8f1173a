// Elasticsearch.
import type { Database } from '../database.ts';
import { claimRules, OPERATOR_REJECTS, type Operator } from '../operator.ts';
import { REINDEX_ADVICE } from '../upgrade-advice.ts';

/** ECK moves the data and the votes away from the nodes that it removes. */
const ECK: Operator = {
  name: 'ECK',
  kind: 'Elasticsearch.elasticsearch.k8s.elastic.co',
  version: ['spec.version'],
  onDowngrade: OPERATOR_REJECTS,
  guardsVersion: true,
  changes: claimRules(['spec.nodeSets[].volumeClaimTemplates[].spec'], {
    smaller: OPERATOR_REJECTS,
    otherClass: OPERATOR_REJECTS,
  }),
  deletesClaims: {
    unless: { fields: ['spec.volumeClaimDeletePolicy'], value: /^DeleteOnScaledownOnly$/ },
  },
  endings: ['-es-'],
};

export const ELASTICSEARCH = {
  name: 'Elasticsearch',
  image: /^elasticsearch(-|$)/,
  official: /^elasticsearch\//,
  versions: {
    digits: 1,
    opens: 'next',
    oldestOpened: { 8: '7.17', 9: '8.18' },
    refusesLater: 2,
    mayRefuseLater: 3,
    opensFilesOf: { OpenSearch: '0' },
    advice: REINDEX_ADVICE,
  },
  files: {
    names: ['node.lock', 'segments_*', '*.st'],
    alwaysWrites: true,
    directories: {
      official: '/usr/share/elasticsearch/data',
      Bitnami: '/bitnami/elasticsearch/data',
    },
    sources: {
      official: ['elastic/elasticsearch', 'distribution/docker/src/docker/Dockerfile'],
      Bitnami: ['bitnami/charts', 'bitnami/elasticsearch/templates/data/statefulset.yaml'],
    },
    noneIf: /node[._](roles|type)=(?![^\n]*(master|data|cluster_manager))/i,
    owner: { user: 1000 },
  },
  members: {
    quorum: /node[._]roles\W[^\n]*(master|cluster_manager)|node[._]master\W+true/i,
    isSharded: true,
    advice: 'First exclude the nodes from shard allocation and from the voting configuration.',
  },
  space: {
    filledBy:
      'old indices. Once the node runs, delete them through its API, and give them a lifecycle policy',
    neverDelete: 'files in its data directory',
  },
  protocol: {
    name: 'elasticsearch',
    ports: [9200],
    portName: /^(https?|rest(-api)?)$/,
    command: /(^|exec )(\S*\/)?(elasticsearch|opensearch)(\s|$)/m,
    dataPath: /^\/usr\/share\/(elasticsearch|opensearch)\/data/,
    users: ['elastic', 'admin'],
    defaultLogin: { user: 'admin', password: 'admin' },
    forwardsWrites: true,
    syncSettings: 'index.translog.durability: request',
  },
  logSigns: [
    { sign: /cannot (up|down)grade a node from version/, cause: 'version' },
    { sign: /AccessDeniedException\W+\S*\/data/, cause: 'owner' },
    {
      sign: /not discovered or elected yet, an election requires/,
      cause: 'quorum',
      endedBy: /(master|cluster-manager) node changed/,
    },
  ],
  operators: [ECK],
  otherKinds: /^Elasticsearch\./,
  peers: { stored: false },
  dumpedBy: /elasticdump|\/_snapshot\//,
} satisfies Database;
