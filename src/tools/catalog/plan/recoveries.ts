// What each known operator and backup tool needs from a restore, according to its source.
import {
  annotation,
  field,
  type FieldMatch,
  type OperatorRecovery,
  type DatabaseKind,
} from './recovery.ts';

const isTrue = (path: string): FieldMatch => ({ path: field(path), value: /^true$/ });

const percona = (kind: string): DatabaseKind => ({
  kind,
  health: { path: field('status.state'), value: /^ready$/ },
  stopped: [isTrue('spec.pause'), isTrue('spec.unmanaged')],
});

const CRUNCHY_REQUESTS = [
  field('spec.dataSource.postgresCluster'),
  field('spec.dataSource.pgbackrest'),
  field('spec.databaseInitSQL'),
  annotation('postgres-operator.crunchydata.com/pgbackrest-restore'),
  annotation('postgres-operator.crunchydata.com/pgbackrest-backup'),
  annotation('postgres-operator.crunchydata.com/trigger-switchover'),
];

export const OPERATOR_RECOVERIES: readonly OperatorRecovery[] = [
  {
    name: 'CloudNativePG',
    groups: ['postgresql.cnpg.io'],
    actions: [{ kinds: ['Backup'] }],
    stores: [
      {
        kind: 'Cluster',
        health: 'Ready',
        stopped: [{ path: annotation('cnpg.io/hibernation'), value: /^on$/ }],
        adoptsClaimsUntil: { path: field('status.targetPrimary') },
      },
    ],
    manualStop: {
      label: 'cnpg.io/cluster',
      stop: [
        'annotate cluster.postgresql.cnpg.io NAME cnpg.io/hibernation=on --overwrite',
        'wait cluster.postgresql.cnpg.io NAME --for condition=cnpg.io/hibernation --timeout 10m',
      ],
      start: ['annotate cluster.postgresql.cnpg.io NAME cnpg.io/hibernation-'],
    },
  },
  {
    name: 'Crunchy',
    groups: ['postgres-operator.crunchydata.com'],
    actions: [{ kinds: ['PGUpgrade'] }],
    stores: [
      {
        kind: 'PostgresCluster',
        health: { path: field('status.instances.readyReplicas'), value: /^[1-9]\d*$/ },
        stopped: [isTrue('spec.shutdown')],
        status: [
          field('pgbackrest.restore'),
          field('pgbackrest.manualBackup'),
          field('patroni.switchover'),
          field('databaseInitSQL'),
        ],
        conditions: ['PostgresDataInitialized'],
        requests: CRUNCHY_REQUESTS,
      },
    ],
  },
  {
    name: 'ECK',
    groups: ['elasticsearch.k8s.elastic.co'],
    stores: [
      {
        kind: 'Elasticsearch',
        health: { path: field('status.health'), value: /^(green|yellow)$/ },
      },
    ],
  },
  {
    name: 'K8up',
    groups: ['k8up.io'],
    actions: [{ kinds: ['Archive', 'Backup', 'Check', 'Prune', 'Restore'] }],
  },
  {
    name: 'MariaDB',
    groups: ['k8s.mariadb.com'],
    actions: [
      { kinds: ['Restore'] },
      { kinds: ['Backup', 'PhysicalBackup', 'SqlJob'], unless: { path: field('spec.schedule') } },
    ],
    stores: [
      {
        kind: 'MariaDB',
        health: 'Ready',
        conditions: ['BackupRestored', 'BinlogsReplayed', 'Initialized'],
        requests: [field('spec.bootstrapFrom')],
      },
    ],
  },
  {
    name: 'MinIO',
    groups: ['minio.min.io'],
    stores: [{ kind: 'Tenant', health: { path: field('status.healthStatus'), value: /^green$/ } }],
  },
  {
    name: 'Ordinal',
    groups: ['databases.ordinal.dev'],
    stores: [
      { kind: 'Cassandra', health: 'Ready' },
      { kind: 'MongoDB', health: 'Ready' },
    ],
  },
  {
    name: 'Percona for MongoDB',
    groups: ['psmdb.percona.com'],
    actions: [{ kinds: ['PerconaServerMongoDBBackup', 'PerconaServerMongoDBRestore'] }],
    stores: [percona('PerconaServerMongoDB')],
  },
  {
    name: 'Percona for MySQL',
    groups: ['pxc.percona.com', 'ps.percona.com'],
    actions: [
      { kinds: ['PerconaXtraDBClusterBackup', 'PerconaXtraDBClusterRestore'] },
      { kinds: ['PerconaServerMySQLBackup', 'PerconaServerMySQLRestore'] },
    ],
    stores: [percona('PerconaXtraDBCluster'), percona('PerconaServerMySQL')],
  },
  {
    name: 'Percona for PostgreSQL',
    groups: ['pgv2.percona.com', 'upstream.pgv2.percona.com', 'pg.percona.com'],
    actions: [{ kinds: ['PerconaPGBackup', 'PerconaPGRestore', 'PerconaPGUpgrade', 'PGUpgrade'] }],
    // The status is in the underlying PostgresCluster, which a restore cannot pause, because the
    // operator overwrites the field that pauses it.
    stores: [
      {
        ...percona('PerconaPGCluster'),
        requests: [...CRUNCHY_REQUESTS, annotation('pgv2.percona.com/pgbackrest-restore')],
      },
      { kind: 'PostgresCluster', requests: CRUNCHY_REQUESTS },
    ],
  },
  {
    name: 'Strimzi',
    groups: ['kafka.strimzi.io', 'core.strimzi.io'],
    actions: [
      {
        kinds: ['KafkaRebalance'],
        unless: { path: annotation('strimzi.io/rebalance-template'), value: /^true$/ },
      },
    ],
    stores: [
      {
        kind: 'Kafka',
        health: 'Ready',
        status: [field('clusterId')],
        identity: { name: 'clusterId', source: 'cluster.id in meta.properties on its volumes' },
        after: 'KafkaNodePool',
      },
      { kind: 'KafkaNodePool', status: [field('clusterId'), field('nodeIds')] },
    ],
    manualStop: {
      label: 'strimzi.io/cluster',
      isAlwaysNeeded: true,
      stop: [
        'annotate kafka NAME strimzi.io/pause-reconciliation=true --overwrite',
        'wait kafka NAME --for condition=ReconciliationPaused --timeout 10m',
        'delete strimzipodsets -l strimzi.io/kind=Kafka,strimzi.io/cluster=NAME --cascade=foreground',
      ],
      start: ['annotate kafka NAME strimzi.io/pause-reconciliation-'],
    },
  },
  {
    name: 'Velero',
    groups: ['velero.io'],
    actions: [
      { kinds: ['Backup', 'Restore', 'PodVolumeBackup', 'PodVolumeRestore'] },
      { kinds: ['DataUpload', 'DataDownload'] },
      { kinds: ['DeleteBackupRequest', 'DownloadRequest', 'ServerStatusRequest'] },
    ],
  },
  {
    name: 'VolSync',
    groups: ['volsync.backube'],
    actions: [
      {
        kinds: ['ReplicationDestination', 'ReplicationSource'],
        if: { path: field('spec.trigger.manual') },
      },
    ],
  },
  {
    name: 'Zalando',
    groups: ['acid.zalan.do'],
    stores: [
      {
        kind: 'postgresql',
        health: { path: field('status.PostgresClusterStatus'), value: /^Running$/ },
        stopped: [{ path: field('spec.numberOfInstances'), value: /^0$/ }],
      },
    ],
  },
];

/** A kind of another operator is a finished action only if both its name and its status say so. */
export const ONE_TIME_ACTION_PATTERNS = {
  kind: /^(?!.*(Schedule|Cron|Recurring)).*(Backup|Restore|Recovery|Migration|Upgrade|Switchover|Job|Run|Task|OpsRequest)(Session|Request)?$/,
  schedules: [field('spec.schedule'), field('spec.cron')],
  /** The fields below `status` that may hold the state. */
  states: [field('phase'), field('state'), field('status')],
  /** A value of one of those fields, or the type of a condition that is true. */
  end: /^(completed?|succeed(ed)?|success(ful)?|finished|done|(partially)?failed|error|aborted|cancell?ed)$/i,
};
