// Applications and the objects of backup tools, shaped as their controllers write them.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { hoursAgo, object } from './cluster.fixture.ts';

export const EBS = 'ebs.csi.aws.com';
export const EFS = 'efs.csi.aws.com';
export const CEPH = 'rook-ceph.rbd.csi.ceph.com';

/** `key` is `NAMESPACE/NAME`. */
export function objectAt(key: string, type: string, fields: Parameters<typeof object>[2] = {}) {
  const [namespace, name = ''] = key.split('/');
  return object(type, name, { ...fields, metadata: { namespace, uid: key, ...fields.metadata } });
}

export const ownedBy = ({
  apiVersion,
  kind,
  metadata: { name = '', uid = '' },
}: KubernetesObject) => ({
  ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
});

/** A bound PVC, and its PersistentVolume. */
export function volume(key: string, { driver = CEPH, metadata = {} } = {}): KubernetesObject[] {
  const volumeName = `pv-${key.replace('/', '-')}`;
  const status = { phase: 'Bound', capacity: { storage: '1Gi' } };
  const spec = {
    persistentVolumeReclaimPolicy: 'Delete',
    csi: { driver, volumeHandle: volumeName },
  };
  return [
    objectAt(key, 'v1 PersistentVolumeClaim', { metadata, spec: { volumeName }, status }),
    objectAt(`/${volumeName}`, 'v1 PersistentVolume', { spec, status }),
  ];
}

interface Parts {
  readonly driver?: string;
  readonly replicas?: number;
  readonly labels?: Record<string, string>;
  readonly env?: readonly object[];
  readonly annotations?: Record<string, string>;
  /** The name of the claim template. */
  readonly disk?: string;
  /** The metadata of the set, and that of its PVCs. */
  readonly ofSet?: object;
  readonly ofClaims?: object;
}

/** Where the charts and operators of these images mount their PVCs. */
const MOUNT_PATHS: readonly (readonly [RegExp, string])[] = [
  [/^bitnami\/postgresql/, '/bitnami/postgresql'],
  [/spilo/, '/home/postgres/pgdata'],
  [/crunchy/, '/pgdata'],
  [/postgres|pgvecto/, '/var/lib/postgresql/data'],
  [/^mongo/, '/data/db'],
  [/mysql|mariadb|xtradb/, '/var/lib/mysql'],
  [/^elasticsearch/, '/usr/share/elasticsearch/data'],
  [/opensearch/, '/usr/share/opensearch/data'],
  [/rabbitmq/, '/var/lib/rabbitmq'],
];

function podSpec(image: string, { disk = 'data', env }: Parts, claimName?: string) {
  const [, mountPath = '/data'] = MOUNT_PATHS.find(([pattern]) => pattern.test(image)) ?? [];
  const volumeMounts = [{ name: disk, mountPath }];
  const readinessProbe = { tcpSocket: { port: 1 } };
  const volumes = claimName ? [{ name: disk, persistentVolumeClaim: { claimName } }] : [];
  return { containers: [{ name: 'main', image, env, volumeMounts, readinessProbe }], volumes };
}

/** A StatefulSet with its pods and volumes. */
export function server(key: string, image: string, parts: Parts = {}): KubernetesObject[] {
  const [namespace, name] = key.split('/');
  const { driver, replicas = 1, disk = 'data', annotations } = parts;
  const labels = { app: name, ...parts.labels };
  const template = { metadata: { labels }, spec: podSpec(image, parts) };
  const spec = { replicas, template, volumeClaimTemplates: [{ metadata: { name: disk } }] };
  const set = objectAt(key, 'apps/v1 StatefulSet', { metadata: { labels, ...parts.ofSet }, spec });
  const members = Array.from({ length: replicas }, (_, n) => [
    objectAt(`${key}-${n}`, 'v1 Pod', {
      metadata: { labels, annotations, ...ownedBy(set) },
      spec: { nodeName: `node-${n}`, ...podSpec(image, parts, `${disk}-${name}-${n}`) },
    }),
    ...volume(`${namespace}/${disk}-${name}-${n}`, {
      driver,
      metadata: { labels, ...parts.ofClaims },
    }),
  ]);
  return [set, ...members.flat()];
}

interface Postgres {
  readonly instances?: number;
  readonly archiving?: 'True' | 'False';
  readonly metadata?: object;
  readonly isHibernated?: boolean;
  readonly driver?: string;
}

/** A Cluster of CloudNativePG, which creates its pods itself. */
export function cloudNativePg(key: string, parts: Postgres = {}): KubernetesObject[] {
  const { instances = 1, archiving = 'True', metadata = {}, isHibernated, driver } = parts;
  const status = { conditions: [{ type: 'ContinuousArchiving', status: archiving }] };
  const cluster = objectAt(key, 'postgresql.cnpg.io/v1 Cluster', { metadata, status });
  const marks = { labels: { 'cnpg.io/cluster': cluster.metadata.name }, ...ownedBy(cluster) };
  const members = Array.from({ length: instances }, (_, n) => {
    const spec = podSpec('cloudnative-pg/postgresql:17', {}, `${cluster.metadata.name}-${n + 1}`);
    const pod = objectAt(`${key}-${n + 1}`, 'v1 Pod', {
      metadata: marks,
      spec: { nodeName: `node-${n}`, ...spec },
    });
    return [
      ...(isHibernated ? [] : [pod]),
      ...volume(`${key}-${n + 1}`, { driver, metadata: marks }),
    ];
  });
  return [cluster, ...members.flat()];
}

export const baseBackup = (key: string, hours: number, spec = {}) =>
  objectAt(`${key}-${hours}`, 'postgresql.cnpg.io/v1 Backup', {
    spec: { cluster: { name: key.split('/')[1] }, method: 'plugin', ...spec },
    status: { phase: 'completed', startedAt: hoursAgo(hours) },
  });

export const veleroBackup = (spec: object, status: object = {}, hours = 3) =>
  objectAt(`velero/daily-${hours}`, 'velero.io/v1 Backup', {
    metadata: { labels: { 'velero.io/schedule-name': 'daily' } },
    spec: { storageLocation: 'default', ...spec },
    status: { phase: 'Completed', startTimestamp: hoursAgo(hours), ...status },
  });

export const snapshots = (completed: number, attempted = completed) => ({
  csiVolumeSnapshotsAttempted: attempted,
  csiVolumeSnapshotsCompleted: completed,
});

export const location = (phase: string, s3Url?: string) =>
  objectAt('velero/default', 'velero.io/v1 BackupStorageLocation', {
    spec: { config: { s3Url } },
    status: { phase },
  });

/** Of the PVC `key`, in the backup of three hours ago. */
export const fileCopy = (key: string) =>
  objectAt(`velero/${key.replace('/', '-')}`, 'velero.io/v1 PodVolumeBackup', {
    metadata: { labels: { 'velero.io/backup-name': 'daily-3', 'velero.io/pvc-uid': key } },
    spec: { pod: { namespace: key.split('/')[0] } },
    status: { phase: 'Completed', startTimestamp: hoursAgo(3) },
  });

export const service = (key: string, spec = {}) =>
  objectAt(key, 'v1 Service', { spec: { selector: { app: key.split('/')[1] }, ...spec } });

export const replication = (key: string, spec: object = { restic: {} }, hours = 3) =>
  objectAt(key, 'volsync.backube/v1alpha1 ReplicationSource', {
    spec: { sourcePVC: key.split('/')[1], ...spec },
    status: { lastSyncTime: hoursAgo(hours) },
  });

interface Task {
  readonly claim?: string;
  /** Since its last success. Null: it had none. */
  readonly hours?: number | null;
  readonly labels?: object;
}

export function cronJob(key: string, script: string, { claim, hours = 3, labels }: Task = {}) {
  const { containers, volumes } = podSpec('tools', {}, claim);
  const spec = {
    restartPolicy: 'Never',
    containers: [{ ...containers[0], command: ['sh', '-c', script] }],
    volumes,
  };
  return objectAt(key, 'batch/v1 CronJob', {
    metadata: { labels },
    spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template: { spec } } } },
    status: hours === null ? {} : { lastSuccessfulTime: hoursAgo(hours) },
  });
}

export function zalando(key: string, parts: Parts = {}, metadata = {}): KubernetesObject[] {
  const labels = { application: 'spilo', 'cluster-name': key.split('/')[1]! };
  return [
    objectAt(key, 'acid.zalan.do/v1 postgresql', { metadata }),
    ...server(key, 'zalando/spilo-17', { ...parts, labels }),
  ];
}

export function xtraDb(key: string, { replicas = 1, metadata = {}, schedule = '0 0 * * *' } = {}) {
  const spec = { backup: { schedule: [{ schedule }] } };
  const cluster = objectAt(key, 'pxc.percona.com/v1 PerconaXtraDBCluster', { metadata, spec });
  const parts = { replicas, labels: xtraDbLabels(key), ofSet: ownedBy(cluster) };
  return [cluster, ...server(`${key}-pxc`, 'percona/percona-xtradb-cluster:8.0', parts)];
}

export const xtraDbLabels = (key: string) => ({
  'app.kubernetes.io/name': 'percona-xtradb-cluster',
  'app.kubernetes.io/instance': key.split('/')[1]!,
});

export const xtraBackup = (key: string, status: object = {}) =>
  objectAt(`${key}-backup`, 'pxc.percona.com/v1 PerconaXtraDBClusterBackup', {
    spec: { pxcCluster: key.split('/')[1] },
    status: { state: 'Succeeded', completed: hoursAgo(3), ...status },
  });

/** With a repository of pgBackRest on a PVC. */
export function crunchy(key: string, pgbackrest: object, replicas = 1): KubernetesObject[] {
  const repos = [{ name: 'repo1', volume: {}, schedules: { full: '0 1 * * 0' } }];
  const cluster = objectAt(key, 'postgres-operator.crunchydata.com/v1beta1 PostgresCluster', {
    spec: { backups: { pgbackrest: { repos } } },
    status: { pgbackrest },
  });
  const labels = { 'postgres-operator.crunchydata.com/cluster': key.split('/')[1]! };
  const ofRepository = { ...labels, 'postgres-operator.crunchydata.com/pgbackrest-volume': '' };
  return [
    cluster,
    ...server(`${key}-a`, 'crunchydata/crunchy-postgres', {
      replicas,
      labels,
      ofClaims: ownedBy(cluster),
    }),
    ...volume(`${key}-repo1`, { metadata: { labels: ofRepository, ...ownedBy(cluster) } }),
  ];
}

export const backRestJob = (hours: number) => ({
  scheduledBackups: [{ repo: 'repo1', succeeded: 1, completionTime: hoursAgo(hours) }],
});

export function elasticsearch(key: string, replicas = 1): KubernetesObject[] {
  const labels = { 'elasticsearch.k8s.elastic.co/cluster-name': key.split('/')[1]! };
  return [
    objectAt(key, 'elasticsearch.k8s.elastic.co/v1 Elasticsearch'),
    ...server(`${key}-es-default`, 'elasticsearch:8.15.0', { replicas, labels }),
  ];
}
