// MongoDB, with Percona's build of it.
import type { Database } from '../database.ts';
import {
  claimRules,
  OPERATOR_IGNORES,
  PERCONA_FINALIZER,
  OPERATOR_REJECTS,
  type Operator,
} from '../operator.ts';
import { STEPWISE_ADVICE } from '../upgrade-advice.ts';
import { perconaVolume } from '../vendor-volumes.ts';

/** The options of mongod and of Bitnami's image, and the commands that set up a replica set. */
const REPLICA_SET_OPTION =
  /\breplSet(Name|Initiate)?\b|\bMONGODB_REPLICA_SET_(MODE|NAME)=|\brs\.(initiate|add)\(/;

const ORDINAL: Operator = {
  name: "Ordinal's operator",
  kind: 'MongoDB.databases.ordinal.dev',
  version: ['spec.image', 'spec.version'],
  guardsVersion: true,
  onDowngrade: {
    severity: 'warning',
    effect: 'refuses that unless the older version supports the featureCompatibilityVersion',
    advice: 'Restore a backup from before the upgrade.',
  },
  changes: [
    { fields: ['spec.storage'], when: 'shrinks', ...OPERATOR_REJECTS },
    {
      fields: ['spec.storageClassName', 'spec.clusterDomain'],
      when: 'changes',
      ...OPERATOR_REJECTS,
    },
  ],
  deletesClaims: false,
  endings: ['-ca', '-keyfile', '-user-'],
};

const PERCONA: Operator = {
  name: "Percona's operator",
  kind: 'PerconaServerMongoDB.psmdb.percona.com',
  version: ['spec.image'],
  prepares: { fields: ['spec.upgradeOptions.setFCV'], value: /^true$/ },
  changes: [
    ...claimRules(
      [
        'spec.replsets[].volumeSpec.persistentVolumeClaim',
        'spec.sharding.configsvrReplSet.volumeSpec.persistentVolumeClaim',
      ],
      {
        smaller: { severity: 'error', effect: 'cannot shrink PVCs, and puts the old size back' },
        otherClass: OPERATOR_IGNORES,
      },
    ),
    {
      fields: ['spec.replsets[]'],
      when: 'is-removed',
      severity: 'warning',
      needsOne: true,
      effect: 'reports an error as long as the replica set has data',
    },
    {
      fields: ['spec.replsets[].size'],
      when: 'loses-majority',
      severity: 'warning',
      effect: 'refuses fewer than three members unless spec.unsafeFlags allows them',
    },
  ],
  deletesClaims: PERCONA_FINALIZER,
  endings: ['-rs0', '-mongos'],
};

export const MONGODB: Database = {
  name: 'MongoDB',
  image: /^mongo(d|db)?(-|$)|^percona-server-mongodb$/,
  official: /\/mongo$/,
  versions: {
    patterns: [/-mongod(\d\.\d)/, /:v?([2-9](?:\.\d+){0,2})(?![\da-f])/],
    digits: 2,
    opens: 'prepared',
    series: ['3.4', '3.6', '4.0', '4.2', '4.4', '5.0', '6.0', '7.0', '8.0'],
    latest: '8.3',
    advice: `Before each step, set featureCompatibilityVersion to the running series. ${STEPWISE_ADVICE}`,
  },
  files: {
    names: ['WiredTiger*', 'mongod.lock', '*.wt'],
    alwaysWrites: true,
    directories: { official: '/data/db', Percona: '/data/db', Bitnami: '/bitnami/mongodb/data/db' },
    sources: {
      official: ['docker-library/mongo', 'docker-entrypoint.sh'],
      Percona: ['percona/percona-docker', 'percona-server-mongodb-8.0/Dockerfile'],
      Bitnami: ['bitnami/charts', 'bitnami/mongodb/values.yaml'],
    },
    volume: '/data/db',
    otherVolumes: ['/data/configdb'],
    inOtherRole: { when: /--configsvr\b|clusterRole\W+configsvr/, directory: '/data/configdb' },
    option: /db[pP]ath/,
    noneIf: /^MONGODB_SHARDING_MODE=mongos$/m,
    owner: { user: 999 },
    vendorVolumes: [
      perconaVolume(/^percona-server-mongodb$/, 'percona-server-mongodb-8.0', '/data/db'),
    ],
  },
  members: {
    quorum: REPLICA_SET_OPTION,
    advice: 'Remove each member with rs.remove() on the primary before its pod is deleted.',
  },
  shutdown: 'A member of a replica set waits up to 15 seconds for its clients before it stops.',
  crashRecovery: /Detected unclean shutdown/,
  space: {
    filledBy:
      'the oplog, and the space of deleted documents, which it keeps for reuse. Once the server runs, shrink the oplog with replSetResizeOplog, and run compact',
    neverDelete: 'the journal or any WiredTiger or .wt file',
  },
  protocol: {
    name: 'mongodb',
    ports: [27_017, 27_018, 27_019],
    portName: /^(tcp-)?mongo(s|d|db)?$/,
    command: /(^|[\s/])mongo[ds](\s|$)/,
    portSetting: /^(MONGODB_PORT_NUMBER|port)$/,
    users: ['root', 'admin'],
    syncSettings: 'writeConcernMajorityJournalDefault: true',
  },
  logSigns: [
    {
      sign: /(invalid|UPGRADE PROBLEM).*featureCompatibilityVersion|Wrong mongod version/i,
      cause: 'version',
    },
    {
      sign: /WiredTiger\S*: .*(Permission denied|Operation not permitted)|lock file on a read-only directory/,
      cause: 'owner',
    },
    { sign: /WT_TRY_SALVAGE|starting MongoDB with --repair/, cause: 'damage' },
    {
      sign: /(can't|cannot) see a majority/i,
      cause: 'quorum',
      endedBy: /Election succeeded|"newState":"PRIMARY"/,
    },
  ],
  operators: [ORDINAL, PERCONA],
  otherKinds: /^MongoDB(Community)?\./,
  peers: {
    stored: { when: REPLICA_SET_OPTION, isCertain: true },
    holdsOwnName: true,
    opensUnnamed: [],
    arbiterSetting: /REPLICA_SET_MODE=arbiter/,
    // A mongod learns only from the replica set's configuration that it is an arbiter.
    arbiterName: /\barbiter\b/,
  },
  clients: /mongo(sh|dump|export)/,
  otherRole: /\bmongos\b/,
  dumpedBy: /mongodump/,
};
