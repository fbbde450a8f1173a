// What of a control plane is worth keeping: what people have made. All else is made again from it,
// or belongs to one machine. Pure.
import type { Job, JobCondition, ObjectMeta, Pod } from '../api/generated/types.ts';
import {
  controllerOf,
  isTerminating,
  namespaceOf,
  nameOf,
  type KubernetesObject,
} from '../api/meta/object.ts';
import { withoutBreakage } from '../api/ordinal/breakage.ts';
import { BACKUP_MANAGER, MANAGED_BY } from '../volume-copy/leased-job.ts';

/** By group and kind: what controllers, nodes and the machine's disks say of themselves. */
const NEVER_KEPT = new Set([
  '/Event',
  '/Node',
  '/PersistentVolume',
  '/ComponentStatus',
  'networking.k8s.io/IPAddress',
  'events.k8s.io/Event',
  'apps/ControllerRevision',
  'certificates.k8s.io/CertificateSigningRequest',
  'coordination.k8s.io/Lease',
  'coordination.k8s.io/LeaseCandidate',
  'storage.k8s.io/CSINode',
  'storage.k8s.io/CSIStorageCapacity',
  'storage.k8s.io/VolumeAttachment',
  'resource.k8s.io/ResourceSlice',
  'snapshot.storage.k8s.io/VolumeSnapshot',
  'snapshot.storage.k8s.io/VolumeSnapshotContent',
  'groupsnapshot.storage.k8s.io/VolumeGroupSnapshot',
  'groupsnapshot.storage.k8s.io/VolumeGroupSnapshotContent',
]);
/** Labels of what the control plane brings itself. */
const BUILT_IN_LABELS = [
  'apf.kubernetes.io/autoupdate-spec',
  'endpoints.kubernetes.io/managed-by',
  'kubernetes.io/bootstrapping',
  'kube-aggregator.kubernetes.io/automanaged',
  'endpointslice.kubernetes.io/managed-by',
  // Keys of links are those of two clusters as they run, and imports follow from them.
  'ordinal.dev/link',
  'multicluster.ordinal.dev/imported',
];
const SYSTEM_NAMESPACES = /^kube-(system|public|node-lease)$/;
/** Groups whose controllers make what their objects own. */
const WORKLOAD_GROUPS = /^(apps|batch|apps\.ordinal\.dev)\/|^v1$/;

export const groupOf = ({ apiVersion }: KubernetesObject) =>
  apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';
/** `apps/StatefulSet`, `/Secret`. */
export const groupKindOf = (object: KubernetesObject) => `${groupOf(object)}/${object.kind}`;

export function isKept(object: KubernetesObject): boolean {
  if (NEVER_KEPT.has(groupKindOf(object)) || isTerminating(object)) return false;
  const { labels = {}, annotations = {} } = object.metadata;
  if (BUILT_IN_LABELS.some((label) => label in labels || label in annotations)) return false;
  // Sets own claims without making them again.
  const isMade = controllerOf(object) !== undefined && object.kind !== 'PersistentVolumeClaim';
  if (isMade && WORKLOAD_GROUPS.test(controllerOf(object)?.apiVersion ?? '')) return false;
  return !isBuiltIn(object) && !isOver(object) && !isOfBackup(object);
}

/** What has run to its end would run once more. */
function isOver(object: KubernetesObject): boolean {
  const { status } = object as Job & Pod;
  if (groupKindOf(object) === '/Pod') return /^(Succeeded|Failed)$/.test(status?.phase ?? '');
  const ends = ['Complete', 'Failed'];
  const isEnd = ({ type, status: state }: JobCondition) => ends.includes(type) && state === 'True';
  return groupKindOf(object) === 'batch/Job' && ((status?.conditions ?? []) as []).some(isEnd);
}

/** Of this or another command that runs just now. */
function isOfBackup({ metadata }: KubernetesObject): boolean {
  const { labels, ownerReferences = [] } = metadata;
  return (
    labels?.[MANAGED_BY] === BACKUP_MANAGER ||
    ownerReferences.some(({ kind, name }) => kind === 'Job' && name.startsWith(BACKUP_MANAGER))
  );
}

function isBuiltIn(object: KubernetesObject): boolean {
  const name = nameOf(object);
  const type = (object as { type?: unknown }).type;
  switch (groupKindOf(object)) {
    case '/Namespace':
      return SYSTEM_NAMESPACES.test(name);
    case '/ConfigMap':
      return name === 'kube-root-ca.crt' || SYSTEM_NAMESPACES.test(namespaceOf(object));
    case '/Secret':
      return type === 'kubernetes.io/service-account-token';
    case '/Service':
    case '/Endpoints':
    case 'discovery.k8s.io/EndpointSlice':
      return namespaceOf(object) === 'default' && name === 'kubernetes';
    case 'networking.k8s.io/ServiceCIDR':
      return name === 'kubernetes';
    case 'rbac.authorization.k8s.io/ClusterRole':
    case 'rbac.authorization.k8s.io/ClusterRoleBinding':
      return name.startsWith('system:');
    case 'scheduling.k8s.io/PriorityClass':
      return name.startsWith('system-');
    default:
      return false;
  }
}

/** Of claims: where their volume is, which another one will say anew. */
const BINDING_ANNOTATIONS = [
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'volume.beta.kubernetes.io/storage-provisioner',
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
];

/** The object without what only holds where it is now. Its uid stays, for those that it owns. */
export function portable(object: KubernetesObject): KubernetesObject {
  const { status: _status, ...rest } = object as KubernetesObject & { status?: unknown };
  const { name, namespace, uid, labels, annotations = {}, ownerReferences } = object.metadata;
  // What was broken on purpose is whole where it is restored.
  const mine = Object.entries(withoutBreakage(annotations)).filter(
    ([key]) => !BINDING_ANNOTATIONS.includes(key),
  );
  const metadata: ObjectMeta = {
    ...(name === undefined ? {} : { name }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(uid === undefined ? {} : { uid }),
    ...(labels === undefined ? {} : { labels }),
    ...(mine.length === 0 ? {} : { annotations: Object.fromEntries(mine) }),
    ...(ownerReferences === undefined ? {} : { ownerReferences }),
  };
  const kept = withoutPlace({ ...rest, metadata });
  return groupKindOf(kept) === 'batch/Job' ? withoutUid(kept as Job) : kept;
}

/** The labels by which a job finds its pods have its uid; the next one gets others. */
function withoutUid(job: Job): Job {
  const { spec } = job;
  if (!spec || spec.manualSelector) return job;
  const { selector: _selector, template, ...rest } = spec;
  const isOwn = (key: string) => /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/.test(key);
  const others = (labels: Record<string, string> = {}) =>
    Object.fromEntries(Object.entries(labels).filter(([key]) => !isOwn(key)));
  const podMetadata = { ...template.metadata, labels: others(template.metadata?.labels) };
  return {
    ...job,
    metadata: { ...job.metadata, labels: others(job.metadata.labels) },
    spec: { ...rest, template: { ...template, metadata: podMetadata } },
  };
}

type Spec = Record<string, unknown>;

/** What the server has chosen and would refuse, or that is not there, when it is made anew. */
function withoutPlace(object: KubernetesObject): KubernetesObject {
  const { spec } = object as KubernetesObject & { spec?: Spec };
  const dropped = CHOSEN_FIELDS[groupKindOf(object)];
  if (!spec || !dropped) return object;
  const kept = Object.entries(spec).filter(
    ([name, value]) => !dropped.includes(name) || (name === 'clusterIP' && value === 'None'),
  );
  return { ...object, spec: Object.fromEntries(kept) } as KubernetesObject;
}

const CHOSEN_FIELDS: Readonly<Record<string, readonly string[]>> = {
  '/PersistentVolumeClaim': ['volumeName', 'dataSource', 'dataSourceRef'],
  '/Service': ['clusterIP', 'clusterIPs', 'healthCheckNodePort'],
  '/Pod': ['nodeName'],
  '/Namespace': ['finalizers'],
};
