// Tells from a custom resource which stores its operator will create. A dry run has no pods to
// look at.
import { isJsonObject, type KubernetesObject } from '../../../api/meta/object.ts';
import { labelOf } from '../subject.ts';
import type { WorkloadName } from './workload-names.ts';

export interface CustomResourceStore {
  readonly object: string;
  readonly workload: WorkloadName | 'files';
}

/** Each pattern matches `KIND.GROUP`. */
const KNOWN_KINDS: readonly (readonly [RegExp, CustomResourceStore['workload']])[] = [
  [/^Cluster\.postgresql\.|^SGCluster\.|^Kubegres\./, 'postgres'],
  [/^(postgres(ql)?(Cluster)?\.(?!db\.)|PerconaPGCluster\.)/i, 'postgres'],
  [/^(PerconaXtraDBCluster|PerconaServerMySQL|InnoDBCluster|MariaDB|MySQL(Cluster)?)\./i, 'mysql'],
  [/^((Redis|Valkey)(Cluster|Replication|Failover)?|Dragonfly)\./, 'redis'],
  [/^(PerconaServerMongoDB|MongoDB(Community)?)\./, 'mongodb'],
  [/^Etcd(Cluster)?\./, 'etcd'],
  [/^Tenant\.minio\./, 's3'],
  [/^(Elasticsearch|OpenSearchCluster)\./, 'elasticsearch'],
  [/^(Kafka(Cluster)?|Redpanda)\./, 'kafka'],
  [/^RabbitmqCluster\./, 'rabbitmq'],
  [/^NatsCluster\./, 'nats'],
  [/^ZookeeperCluster\./i, 'zookeeper'],
  // These keep data too, and by default on an emptyDir.
  [/^(Prometheus|Alertmanager|ThanosRuler)\.monitoring\.|^Grafana\./, 'files'],
  [/^(V[MLT](Single|Cluster)|VMAlertmanager|VMDistributed)\./, 'files'],
  [
    /^(ClickHouse(Keeper)?Installation|CassandraDatacenter|(K8ssandra|Scylla|Crdb)Cluster)\./,
    'files',
  ],
];

/** These kinds describe volumes or pods without being a store, or are stores by their pods. */
const OTHER_KINDS = /^(OrdinalSet|KafkaNodePool)\.|^\w*(Backup|Restore|Snapshot|Template)\w*\./;
const BUILT_IN_GROUP = /^[^.]*$|\.k8s\.io$/;
const STORAGE_FIELD = /^(volumeClaimTemplates?|\w*VolumeClaim(Spec|Template)?|pvc|storageSize)$/i;

export function customResourceStores(objects: readonly KubernetesObject[]): CustomResourceStore[] {
  return objects.flatMap((object): CustomResourceStore[] => {
    const group = object.apiVersion.split('/').slice(0, -1).join('');
    const type = `${object.kind}.${group}`;
    if (BUILT_IN_GROUP.test(group) || OTHER_KINDS.test(type)) return [];
    const known = KNOWN_KINDS.find(([pattern]) => pattern.test(type))?.[1];
    const workload = known ?? (asksForStorage((object as { spec?: unknown }).spec) && 'files');
    return workload ? [{ object: labelOf(object), workload }] : [];
  });
}

function asksForStorage(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(asksForStorage);
  if (!isJsonObject(value) || value['enabled'] === false) return false;
  return Object.entries(value).some(([key, inner]) => {
    if (!inner || (typeof inner === 'object' && Object.keys(inner).length === 0)) return false;
    if (isJsonObject(inner) && inner['enabled'] === false) return false;
    const isSized = isJsonObject(inner)
      ? 'size' in inner
      : /^\d+[KMGT]i?$/.test(JSON.stringify(inner).slice(1, -1));
    const isStorage = /storage|persistence|volume/i.test(key) && isSized;
    return STORAGE_FIELD.test(key) || isStorage || asksForStorage(inner);
  });
}
