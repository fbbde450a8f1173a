// PostgreSQL, with the images that add extensions or Patroni to it.
import type { Database } from '../database.ts';
import {
  OPERATOR_CANNOT_APPLY,
  claimRules,
  OPERATOR_IGNORES,
  PERCONA_FINALIZER,
  OPERATOR_REJECTS,
  type Operator,
} from '../operator.ts';
import { DUMP_ADVICE } from '../upgrade-advice.ts';
import { bitnamiVolume, perconaVolume } from '../vendor-volumes.ts';

const CLOUDNATIVE_PG: Operator = {
  name: 'CloudNativePG',
  kind: 'Cluster.postgresql.cnpg.io',
  version: ['spec.imageCatalogRef.major', 'spec.imageName'],
  onUpgrade: {
    severity: 'warning',
    effect: 'stops all instances and runs pg_upgrade; before its version 1.26, it rejects that',
    advice: 'Take a backup first, and keep the operating system and the extensions of the image.',
  },
  oldestUpgradeTarget: '16',
  onDowngrade: OPERATOR_REJECTS,
  changes: [
    {
      fields: ['spec.storage.size', 'spec.walStorage.size', 'spec.tablespaces[].storage.size'],
      when: 'shrinks',
      ...OPERATOR_REJECTS,
    },
    {
      fields: ['spec.storage.storageClass', 'spec.walStorage.storageClass'],
      when: 'changes',
      ...OPERATOR_IGNORES,
    },
    ...claimRules(['spec.storage.pvcTemplate', 'spec.walStorage.pvcTemplate'], {
      smaller: OPERATOR_REJECTS,
      otherClass: OPERATOR_IGNORES,
    }),
    { fields: ['spec.walStorage'], when: 'is-removed', ...OPERATOR_REJECTS },
    { fields: ['spec.postgresUID', 'spec.postgresGID'], when: 'changes', ...OPERATOR_REJECTS },
  ],
  deletesClaims: true,
  endings: ['-rw', '-ro', '-r', '-app', '-superuser'],
};

const ZALANDO: Operator = {
  name: "Zalando's operator",
  kind: 'postgresql.acid.zalan.do',
  version: ['spec.postgresql.version'],
  onUpgrade: {
    severity: 'warning',
    effect: 'runs pg_upgrade, with no way back, unless its major_version_upgrade_mode is off',
    advice: 'Take a backup first.',
  },
  onDowngrade: { severity: 'warning', effect: 'ignores that, and keeps running the old version' },
  changes: [
    { fields: ['spec.volume.size'], when: 'shrinks', ...OPERATOR_IGNORES },
    { fields: ['spec.volume.storageClass'], when: 'changes', ...OPERATOR_IGNORES },
  ],
  deletesClaims: true,
  endings: ['', '-repl', '-pooler'],
};

const CRUNCHY: Operator = {
  name: "Crunchy Data's operator",
  kind: 'PostgresCluster.postgres-operator.crunchydata.com',
  version: ['spec.postgresVersion'],
  upgradeKind: 'PGUpgrade',
  changes: [
    ...claimRules(['spec.instances[].dataVolumeClaimSpec', 'spec.instances[].walVolumeClaimSpec'], {
      smaller: OPERATOR_CANNOT_APPLY,
      otherClass: OPERATOR_CANNOT_APPLY,
    }),
    {
      fields: ['spec.instances[]'],
      when: 'is-removed',
      severity: 'warning',
      needsOne: true,
      effect: 'deletes these instances with their PVCs at once, even the primary',
      advice: 'Add the new instances first, and remove the old ones when the new ones are in sync.',
    },
  ],
  deletesClaims: true,
  endings: ['-primary', '-replicas', '-ha', '-pgbouncer', '-pguser-'],
};

/** Percona's operator is derived from Crunchy Data's. */
const PERCONA: Operator = {
  ...CRUNCHY,
  name: "Percona's operator",
  kind: 'PerconaPGCluster.pgv2.percona.com',
  upgradeKind: 'PerconaPGUpgrade',
  deletesClaims: PERCONA_FINALIZER,
};

/** Percona's operator had another API group before 2.2. */
const EARLY_PERCONA: Operator = {
  name: "Percona's operator",
  kind: 'PerconaPGCluster.pg.percona.com',
  version: ['spec.postgresVersion', 'spec.pgPrimary.image'],
  changes: [],
  deletesClaims: { unless: { fields: ['spec.keepData'], value: /^true$/ } },
  endings: ['', '-pgbouncer'],
};

export const POSTGRESQL: Database = {
  name: 'PostgreSQL',
  image:
    /(^|[-_])(postgres(ql)?\d*|postgis|pgvector|pgvecto[-.]rs|vectorchord|vchord|timescaledb|patroni|spilo|citus|paradedb|pgautoupgrade)($|[-_])/,
  official:
    /\/(postgres|postgis|pgvector|pgvecto-rs|vchord-\w+|timescaledb|citus|paradedb|pgautoupgrade)$/,
  versions: {
    patterns: [
      /[-_:.]p?pg-?([12]\d)(?!\d)/,
      /^(?:spilo|postgres|postgresql)(?:-cdp)?-?([12]\d)(?!\d)/,
      // The tags of these images start with the version of the extension.
      /^(?!timescale|pgvecto|citus|paradedb)[^:]*:(?:ubi\d+-)?v?(9\.\d|[12]\d)(?![\da-f])/,
    ],
    digits: 1,
    longerBefore: 10,
    opens: 'none',
    latest: '18',
    ofData: /initialized by PostgreSQL version (\d+(?:\.\d+)?)/,
    converter: /pg_upgrade|pgautoupgrade/i,
    advice: `${DUMP_ADVICE} pg_upgrade can convert the files instead.`,
  },
  files: {
    names: ['PG_VERSION', 'pg_control', 'postmaster.pid'],
    alwaysWrites: true,
    directories: {
      official: (major) => `/var/lib/postgresql/${major >= 18 ? `${major}/docker` : 'data'}`,
      'Docker Hardened': (major) => (major > 0 ? `/var/lib/postgresql/${major}/data` : undefined),
      Bitnami: '/bitnami/postgresql/data',
      'Red Hat': '/var/lib/pgsql/data/userdata',
      Percona: '/data/db',
      Spilo: '/home/postgres/pgdata/pgroot/data',
    },
    sources: {
      official: ['docker-library/postgres', 'Dockerfile-debian.template'],
      'Docker Hardened': ['docker-hardened-images/catalog', 'image/postgres/guides.md'],
      Bitnami: ['bitnami/charts', 'bitnami/postgresql/values.yaml'],
      'Red Hat': [
        'sclorg/postgresql-container',
        'src/root/usr/share/container-scripts/postgresql/common.sh',
      ],
      Percona: ['percona/percona-docker', 'percona-distribution-postgresql-17/Dockerfile'],
      Spilo: ['zalando/spilo', 'postgres-appliance/Dockerfile'],
    },
    volume: (major) => `/var/lib/postgresql${major >= 18 ? '' : '/data'}`,
    variable: 'PGDATA',
    query: 'SHOW data_directory',
    // Other programs have a -D too, so it counts only among the arguments of the server.
    option: /data_directory|^(?:\S*(?:postgres|entrypoint\.sh) ){0,2}(?:-[^\n;&|]{0,999} )?-D/,
    further: [
      {
        content: 'write-ahead log',
        setting: /POSTGRES(?:QL)?_INITDB_(?:WAL|XLOG)_?DIR|waldir|xlogdir/,
        separatedAt: ['pg_wal', 'pg_xlog', 'pg_tblspc/*'],
      },
    ],
    owner: { user: 999, onAlpine: 70 },
    mustOwn: true,
    boundTo: {
      Bitnami: {
        why: "Bitnami's images keep postgresql.conf and pg_hba.conf outside the data directory, and other images do not start without them",
        unless: /config[-_]file|postgresql\.conf/,
      },
    },
    onOtherLibc: 'Text is then sorted differently, which corrupts indexes until you run REINDEX.',
    vendorVolumes: [
      bitnamiVolume('postgresql', '17', '/bitnami/postgresql'),
      perconaVolume(
        /^percona-distribution-postgresql/,
        'percona-distribution-postgresql-17',
        '/data/db',
      ),
    ],
  },
  members: {
    standalone: {
      joinedBy: /replica|standby|primary_conninfo|basebackup|subscription|citus|patroni|repmgr/i,
    },
    advice: 'Make sure that the primary is one of the members that stay.',
  },
  shutdown:
    'After SIGTERM, PostgreSQL waits until all clients have disconnected. Add a preStop hook that runs `pg_ctl stop -m fast`, or sends SIGINT to the server.',
  awaitsClients: /received smart shutdown request|the database system is shutting down/,
  crashRecovery: /database system was not properly shut down; automatic recovery in progress/,
  space: {
    filledBy:
      'write-ahead log that it keeps for an inactive replication slot, as after a scale-down, or for a failing archive_command. That fills a larger volume too. Once the server runs, look at pg_replication_slots and pg_stat_archiver, drop the slot of a replica that is gone for good with pg_drop_replication_slot, and set max_slot_wal_keep_size',
    neverDelete: 'files in pg_wal or pg_xact',
  },
  protocol: {
    name: 'postgres',
    ports: [5432],
    portName: /^(tcp-)?(postgres(ql)?|pg(sql)?)$/,
    command: /(^|exec )(\S*\/)?(postgres|postmaster|patroni)(\s|$)/m,
    dataPath: /^\/(var\/lib\/(postgresql|pgsql)|bitnami\/postgresql|pgdata)(\/|$)/,
    portSetting: /^(PGPORT|POSTGRESQL_PORT_NUMBER)$/,
    users: ['postgres'],
    defaultLogin: { user: 'postgres' },
    syncSettings: 'synchronous_commit and fsync on',
  },
  logSigns: [
    { sign: /database files are incompatible with server/, cause: 'version' },
    {
      sign: /could not locate (a valid|required) checkpoint record|incorrect checksum in control file|invalid page in block|replication checkpoint has wrong magic/,
      cause: 'damage',
    },
    { sign: /data directory .* has wrong ownership/, cause: 'owner' },
    {
      sign: /could not change permissions of directory .*Operation not permitted/,
      cause: 'owner',
      advice:
        'The data directory belongs to another user, as the root of a new volume does. Set PGDATA to a subdirectory of the volume and set fsGroup, or change the owner with chown in an init container.',
    },
    {
      sign: /Permissions should be u=rwx|data directory .* has (invalid permissions|group or world access)/,
      cause: 'mode',
    },
  ],
  operators: [CLOUDNATIVE_PG, ZALANDO, CRUNCHY, PERCONA, EARLY_PERCONA],
  otherKinds: /^Cluster\.postgresql\.|^SGCluster\.|^Kubegres\.|^postgres(ql)?(Cluster)?\.(?!db\.)/i,
  peers: {
    stored: false,
    primarySetting: 'primary_conninfo',
    strandedReplica: {
      // A primary logs the same errors, but without the words before them.
      sign: /could not (receive data from WAL stream|start WAL streaming): ERROR: +requested (WAL segment|starting point)|system identifier differs between the primary and standby/,
      repeatedSign:
        /invalid record length at .*, got [1-9]|record with incorrect prev-link|invalid resource manager ID|incorrect resource manager data checksum|record length \d+ at \S+ too long|invalid contrecord length|there is no contrecord flag/,
      endedBy:
        /started streaming WAL|restored log file|ready to accept connections|could not connect to the primary/,
    },
    expandsNames: /repmgr/i,
    opensUnnamed: [/\.conf$/],
    replicaSetting: /\b(pg_basebackup|primary_conninfo)\b/i,
    arbiterSetting: /REPMGR_NODE_TYPE=witness/,
    ties: [
      { sign: /repmgr/i, clause: 'repmgr fails over between them' },
      { sign: /pg_autoctl|stolon-/i, clause: 'a failover manager runs beside them' },
      { sign: /pg_ctl\b.{0,200} promote|pg_promote/i, clause: 'a script can promote a replica' },
    ],
  },
  clients: /psql|pg_(dump|dumpall|basebackup|receivewal|isready)/,
  dumpedBy: /pg_dump|pg_basebackup|postgres(ql)?-backup/,
};
