// How the operators of databases mark their PVCs, and where they record their backups.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

/** The custom resource with which an operator reports one backup. */
export interface BackupKind {
  /** The resource name, as in RBAC rules. */
  readonly resource: string;
  /** The field with the name of the database. */
  readonly clusterField: string;
  /** The value of `status.state` for a successful backup. Its time is in `status.completed`. */
  readonly success: string;
  /** The list in the database's object whose items have a `schedule`. */
  readonly schedules?: string;
}

export interface OperatedKind {
  /** The operator's name, as in "the backups of …". */
  readonly operator: string;
  readonly kind: string;
  readonly group: string;
  /** The resource name, as in RBAC rules. */
  readonly resource: string;
  /** The label of a PVC or a StatefulSet that has the name of the custom resource. */
  readonly nameLabel: string;
  /**
   * Labels of which one must be present as well. They are needed if other programs use `nameLabel`
   * too.
   */
  readonly anyOf?: Readonly<Record<string, string>>;
  readonly backups?: BackupKind;
  /** How to get backups, as a whole sentence. */
  readonly advice?: string;
}

/** `type` is `KIND.GROUP`. */
function named(type: string, plural: string) {
  const [kind = '', ...parts] = type.split('.');
  return { kind, group: parts.join('.'), resource: [plural, ...parts].join('.') };
}

const INSTANCE = 'app.kubernetes.io/instance';
const ofPercona = (name: string) => ({
  operator: 'Percona',
  nameLabel: INSTANCE,
  anyOf: { 'app.kubernetes.io/name': name, 'app.kubernetes.io/managed-by': `${name}-operator` },
  advice: "Add a storage and a schedule to spec.backup of the database's custom resource.",
});
const OF_PGBACKREST = {
  nameLabel: 'postgres-operator.crunchydata.com/cluster',
  advice: 'Add a repository in an object store, with schedules, to spec.backups.pgbackrest.repos.',
};

export const OPERATED_KINDS = {
  cloudNativePg: {
    operator: 'CloudNativePG',
    ...named('Cluster.postgresql.cnpg.io', 'clusters'),
    nameLabel: 'cnpg.io/cluster',
    advice: 'Give its Cluster an object store, and create a ScheduledBackup.',
  },
  zalando: {
    operator: 'Zalando',
    ...named('postgresql.acid.zalan.do', 'postgresqls'),
    nameLabel: 'cluster-name',
    anyOf: { application: 'spilo' },
    advice: 'Give the operator a bucket for WAL archives, or set spec.enableLogicalBackup.',
  },
  crunchy: {
    operator: 'Crunchy Data',
    ...named('PostgresCluster.postgres-operator.crunchydata.com', 'postgresclusters'),
    ...OF_PGBACKREST,
  },
  perconaPg: {
    operator: 'Percona',
    ...named('PerconaPGCluster.pgv2.percona.com', 'perconapgclusters'),
    ...OF_PGBACKREST,
    backups: {
      resource: 'perconapgbackups.pgv2.percona.com',
      clusterField: 'spec.pgCluster',
      success: 'Succeeded',
    },
  },
  perconaXtraDb: {
    ...named('PerconaXtraDBCluster.pxc.percona.com', 'perconaxtradbclusters'),
    ...ofPercona('percona-xtradb-cluster'),
    backups: {
      resource: 'perconaxtradbclusterbackups.pxc.percona.com',
      clusterField: 'spec.pxcCluster',
      success: 'Succeeded',
      schedules: 'spec.backup.schedule',
    },
  },
  perconaMySql: {
    ...named('PerconaServerMySQL.ps.percona.com', 'perconaservermysqls'),
    ...ofPercona('percona-server-mysql'),
    backups: {
      resource: 'perconaservermysqlbackups.ps.percona.com',
      clusterField: 'spec.clusterName',
      success: 'Succeeded',
      schedules: 'spec.backup.schedule',
    },
  },
  perconaMongoDb: {
    ...named('PerconaServerMongoDB.psmdb.percona.com', 'perconaservermongodbs'),
    ...ofPercona('percona-server-mongodb'),
    backups: {
      resource: 'perconaservermongodbbackups.psmdb.percona.com',
      clusterField: 'spec.clusterName',
      success: 'ready',
      schedules: 'spec.backup.tasks',
    },
  },
  mariaDb: {
    operator: "MariaDB's operator",
    ...named('MariaDB.k8s.mariadb.com', 'mariadbs'),
    nameLabel: INSTANCE,
    anyOf: { 'app.kubernetes.io/name': 'mariadb' },
    advice: 'Create a PhysicalBackup or a Backup with a schedule for its MariaDB.',
  },
  eck: {
    operator: 'ECK',
    ...named('Elasticsearch.elasticsearch.k8s.elastic.co', 'elasticsearches'),
    nameLabel: 'elasticsearch.k8s.elastic.co/cluster-name',
  },
  strimziPool: {
    operator: 'Strimzi',
    ...named('KafkaNodePool.kafka.strimzi.io', 'kafkanodepools'),
    nameLabel: 'strimzi.io/pool-name',
  },
  strimzi: {
    operator: 'Strimzi',
    ...named('Kafka.kafka.strimzi.io', 'kafkas'),
    nameLabel: 'strimzi.io/cluster',
  },
} satisfies Record<string, OperatedKind>;

const KINDS: readonly OperatedKind[] = Object.values(OPERATED_KINDS);

/** The custom resource of a database, in the namespace of the object that names it. */
export interface OperatorLink {
  readonly of: OperatedKind;
  readonly name: string;
}

/**
 * Finds an object's custom resources by its owner references and its labels. A label is no proof
 * that the resource exists.
 */
export function operatorLinksOf({ metadata }: KubernetesObject): OperatorLink[] {
  const { labels = {}, ownerReferences = [] } = metadata;
  return KINDS.flatMap((of) => {
    const owner = ownerReferences.find(
      ({ kind, apiVersion }) => kind === of.kind && apiVersion.startsWith(`${of.group}/`),
    );
    const name = owner?.name ?? labels[of.nameLabel];
    if (name === undefined) return [];
    const isItsLabel =
      !of.anyOf || Object.entries(of.anyOf).some(([key, value]) => labels[key] === value);
    return owner || isItsLabel ? { of, name } : [];
  });
}

/** The operator no longer manages this PVC, although it still has the labels. */
export const isDetached = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.['cnpg.io/pvcStatus'] === 'detached';

/**
 * Whether the PVC stores a hibernated Cluster. Earlier versions of `kubectl cnpg hibernate` delete
 * the Cluster, and keep its manifest in an annotation of the PVC.
 */
export const holdsHibernatedCluster = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.['cnpg.io/hibernateClusterManifest'] !== undefined;

/** Whether an operator has created the PVC for backups: of pgBackRest, or of XtraBackup. */
export const isOperatorRepository = (claim: KubernetesObject) =>
  claim.metadata.labels?.['postgres-operator.crunchydata.com/pgbackrest-volume'] !== undefined ||
  (claim.metadata.name?.startsWith('xb-') === true &&
    operatorLinksOf(claim).some(({ of }) => of === OPERATED_KINDS.perconaXtraDb));
