// CouchDB.
import type { Database } from '../database.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';
import { bitnamiVolume } from '../vendor-volumes.ts';

export const COUCHDB: Database = {
  name: 'CouchDB',
  image: /^couchdb$/,
  // Nouveau is its search server, whose indexes are in /opt/nouveau/data and can be rebuilt.
  otherTags: /nouveau/,
  official: /^apache\//,
  files: {
    names: ['*.couch'],
    alwaysWrites: true,
    directories: { official: '/opt/couchdb/data', Bitnami: '/bitnami/couchdb/data' },
    sources: {
      official: ['apache/couchdb-docker', '3.5.1/Dockerfile'],
      Bitnami: [
        'bitnami/containers',
        'bitnami/couchdb/3/debian-12/rootfs/opt/bitnami/scripts/couchdb-env.sh',
      ],
    },
    volume: '/opt/couchdb/data',
    vendorVolumes: [bitnamiVolume('couchdb', '3', '/bitnami/couchdb')],
  },
  versions: { digits: 1, opens: 'next', advice: STEPWISE_ADVICE },
  members: {
    isSharded: true,
    advice: 'Move the shards away, and remove each node from the cluster first.',
  },
  protocol: {
    name: 'couchdb',
    ports: [5984],
    hasCommonPort: true,
    portName: /^couchdb$/,
    command: /(^|exec )(\S*\/)?couchdb(\s|$)/m,
    users: ['admin'],
    forwardsWrites: true,
    http: {
      prepare: [{ request: 'PUT /ordinal-check', status: [201, 202, 412] }],
      // 202 means that fewer members than the quorum have the document.
      write: { request: 'PUT /ordinal-check/$ID', body: '{}', status: [201] },
      read: { request: 'GET /ordinal-check/_all_docs' },
      ids: '"id":"(\\d+)"',
    },
  },
  forgetsPassword: true,
  // The shard maps name the nodes.
  peers: { stored: { when: /NODENAME=|-s?name\s|seedlist/ } },
};
