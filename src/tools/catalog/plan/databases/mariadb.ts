// MariaDB, alone or as a Galera cluster.
import type { Database } from '../database.ts';
import { OPERATOR_REJECTS, type Operator } from '../operator.ts';
import { MYSQL } from './mysql.ts';

const OPERATOR: Operator = {
  name: "MariaDB's operator",
  kind: 'MariaDB.k8s.mariadb.com',
  version: ['spec.image'],
  changes: [
    {
      fields: ['spec.storage.size', 'spec.storage.volumeClaimTemplate.resources.requests.storage'],
      when: 'shrinks',
      ...OPERATOR_REJECTS,
    },
    { fields: ['spec.storage.storageClassName'], when: 'changes', ...OPERATOR_REJECTS },
  ],
  deletesClaims: {
    if: { fields: ['spec.storage.pvcRetentionPolicy.whenDeleted'], value: /^Delete$/ },
  },
  endings: ['', '-primary', '-secondary'],
};

export const MARIADB: Database = {
  name: 'MariaDB',
  image: /^mariadb\d*(-|$)/,
  versions: {
    patterns: [/:((?:5|1\d)(?:\.\d+){0,2})(?![\da-f])/],
    digits: 2,
    opens: 'any',
    // Any later series opens these series' files. They are listed only to resolve short tags.
    series: ['10.5', '10.6', '10.11', '11.4', '11.8'],
    latest: '12',
    opensFilesOf: { MySQL: '5.7' },
    advice: 'Shut the old version down cleanly, and run mariadb-upgrade with the new one.',
  },
  files: {
    names: MYSQL.files.names,
    alwaysWrites: true,
    directories: {
      official: '/var/lib/mysql',
      Bitnami: '/bitnami/mariadb/data',
      'Red Hat': '/var/lib/mysql/data',
    },
    sources: {
      official: ['MariaDB/mariadb-docker', 'Dockerfile.template'],
      Bitnami: ['bitnami/charts', 'bitnami/mariadb/values.yaml'],
      'Red Hat': [
        'sclorg/mariadb-container',
        'root-common/usr/share/container-scripts/mysql/common.sh',
      ],
    },
    query: MYSQL.files.query,
    volume: MYSQL.files.volume,
    option: MYSQL.files.option,
    further: MYSQL.files.further,
    owner: { user: 999 },
  },
  members: { ...MYSQL.members, standalone: { ...MYSQL.members.standalone, byVariables: true } },
  shutdown: MYSQL.shutdown,
  protocol: MYSQL.protocol,
  logSigns: MYSQL.logSigns,
  space: MYSQL.space,
  operators: [OPERATOR],
  otherKinds: /^MariaDB\./i,
  peers: MYSQL.peers,
  dumpedBy: MYSQL.dumpedBy,
};
