// Tells from a custom resource which stores its operator will create. A dry run has no pods to
// look at.
import { isJsonObject, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { operatedStoreOf } from '../../../catalog/plan/operated-store.ts';
import type { WorkloadName } from '../../../catalog/plan/workload-names.ts';
import { kindAndNameOf } from '../subject.ts';

export interface CustomResourceStore {
  readonly object: string;
  readonly workload: WorkloadName | 'files';
}

/**
 * Matches `KIND.GROUP` of monitoring resources. They are not databases, but they keep data too, by
 * default on an emptyDir.
 */
const OF_MONITORING =
  /^(Prometheus|Alertmanager|ThanosRuler)\.monitoring\.|^(Grafana|V[MLT](Single|Cluster)|VMAlertmanager|VMDistributed)\./;

/**
 * Matches the kinds to skip: they describe volumes or pods without being a store, or are already
 * recognized as stores from their pods.
 */
const OTHER_KINDS = /^(OrdinalSet|KafkaNodePool)\.|^\w*(Backup|Restore|Snapshot|Template)\w*\./;
const BUILT_IN_GROUP = /^[^.]*$|\.k8s\.io$/;
const STORAGE_FIELD = /^(volumeClaimTemplates?|\w*VolumeClaim(Spec|Template)?|pvc|storageSize)$/i;

export function customResourceStores(objects: readonly KubernetesObject[]): CustomResourceStore[] {
  return objects.flatMap((object): CustomResourceStore[] => {
    const group = object.apiVersion.split('/').slice(0, -1).join('');
    const type = `${object.kind}.${group}`;
    if (BUILT_IN_GROUP.test(group) || OTHER_KINDS.test(type)) return [];
    const database = operatedStoreOf(object)?.database;
    const isStore =
      database || OF_MONITORING.test(type) || asksForStorage((object as { spec?: unknown }).spec);
    return isStore
      ? [{ object: kindAndNameOf(object), workload: database?.protocol?.name ?? 'files' }]
      : [];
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
