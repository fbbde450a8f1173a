// Which objects a backup stores, and in what form. It omits what the cluster recreates by itself
// and what describes one particular cluster. The rules are listed in docs/reference/backup.md.
// Pure.
import type {
  Job,
  JobCondition,
  ObjectMeta,
  PersistentVolume,
  Pod,
  Secret,
} from '../../../core/api/generated/types.ts';
import { groupKindOf, isClaim, isVolume } from '../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { ORDINAL_GROUP } from '../../../core/api/ordinal/any-set.ts';
import { withoutBreakage } from '../../../core/api/ordinal/breakage.ts';
import { DATA_ORIGIN } from '../../../core/api/ordinal/data-origin.ts';
import { FIRST_UID_ANNOTATION } from '../../../core/api/ordinal/first-uid.ts';
import {
  INCOMPLETE_RESTORE_ANNOTATION,
  RESTORED_UID,
  RESTORING_ANNOTATION,
  KEPT_DATA_UID_ANNOTATION,
} from '../../../core/api/ordinal/restore-marks.ts';
import { RESTORED_REVISIONS } from '../../../core/api/ordinal/restored-revisions.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../../core/api/storage/lost-volume.ts';
import { BACKUP_MANAGER, MANAGED_BY } from '../../../core/volume-copy/leased-job.ts';
import { UNEXAMINED } from '../../../core/volume-guard/plan/reason.ts';
import { statusToBackUp } from '../../catalog/plan/judge-recovery.ts';
import { REPLACED_DATA } from '../plan/restore-record.ts';

/**
 * The kinds that are never backed up, as `group/Kind`. They hold the state of controllers, nodes
 * and storage systems.
 */
const NEVER_KEPT = new Set([
  '/Event',
  '/Node',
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
/** Labels and annotations of objects that the control plane maintains, with the values it uses. */
const BUILT_IN_MARKS: Readonly<Record<string, RegExp>> = {
  'apf.kubernetes.io/autoupdate-spec': /^true$/,
  'endpoints.kubernetes.io/managed-by': /^endpoint-controller$/,
  'kubernetes.io/bootstrapping': /^rbac-defaults$/,
  'kube-aggregator.kubernetes.io/automanaged': /^/,
  'endpointslice.kubernetes.io/managed-by': /-controller\.k8s\.io$|ordinal\.dev/,
  // The keys of a link between clusters are valid only for those two running clusters, and imported
  // objects are derived from links.
  'ordinal.dev/link': /^/,
  'multicluster.ordinal.dev/imported': /^/,
  // The state of a move refers to UIDs in its two clusters.
  'ordinal.dev/move-group': /^/,
};
/** These ConfigMaps contain the addresses, certificates or state of one particular cluster. */
const CLUSTER_CONFIG_MAPS = new Set([
  'kube-public/cluster-info',
  'kube-public/local-registry-hosting',
  'kube-system/cluster-autoscaler-status',
  'kube-system/extension-apiserver-authentication',
  'kube-system/kube-apiserver-legacy-service-account-token-tracking',
  'kube-system/kube-proxy',
  'kube-system/kubeadm-config',
  'kube-system/kubelet-config',
  'kube-system/ordinal-stop',
]);
/** Maps a controller's `group/Kind` to the kinds of objects that the controller recreates. */
const RECREATED_BY: Readonly<Record<string, RegExp>> = {
  '/Node': /^Pod$/,
  '/PersistentVolumeClaim': /^Pod$/,
  '/Pod': /^(PersistentVolumeClaim|ResourceClaim)$/,
  '/ReplicationController': /^Pod$/,
  'apps/DaemonSet': /^Pod$/,
  'apps/Deployment': /^ReplicaSet$/,
  'apps/ReplicaSet': /^Pod$/,
  'apps/StatefulSet': /^Pod$/,
  'batch/CronJob': /^Job$/,
  'batch/Job': /^Pod$/,
  [`${ORDINAL_GROUP}/OrdinalSet`]: /^(Pod|PodDisruptionBudget|ServiceExport)$/,
};
const TOKEN_TYPE = 'kubernetes.io/service-account-token';
const TOKEN_ACCOUNT = 'kubernetes.io/service-account.name';

/** `Secret shop/password`, for messages. */
/** An object that Ordinal does not expect causes such an error, and a full target never does. */
export const isUnexpectedObjectError = (error: unknown): error is Error =>
  [TypeError, RangeError, SyntaxError].some((type) => error instanceof type);

export const isBackedUpKind = (groupKind: string) => !NEVER_KEPT.has(groupKind);

export const isBackedUp = (object: KubernetesObject) =>
  !isTerminating(object) && isUserCreated(object);

/** True for an object that a user or an operator has created, even if it is being deleted. */
export function isUserCreated(object: KubernetesObject): boolean {
  if (!isBackedUpKind(groupKindOf(object)) || isRecreatedByController(object)) return false;
  return !isBuiltIn(object) && !isFinishedPodOrJob(object) && !isTemporaryObject(object);
}

/** True if the controller that owns the object creates another one when it is missing. */
export function isRecreatedByController(object: KubernetesObject): boolean {
  const controller = controllerOf(object);
  return !!controller && RECREATED_BY[groupKindOf(controller)]?.test(object.kind) === true;
}

/** The ServiceAccount whose token a Secret holds; undefined for any other object. */
export function accountOfToken(object: KubernetesObject): string | undefined {
  const isToken = groupKindOf(object) === '/Secret' && (object as Secret).type === TOKEN_TYPE;
  return isToken ? object.metadata.annotations?.[TOKEN_ACCOUNT] : undefined;
}

/** True for a pod or Job that has finished. If it were restored, it would run again. */
export function isFinishedPodOrJob(object: KubernetesObject): boolean {
  const { status } = object as Job & Pod;
  if (groupKindOf(object) === '/Pod') return /^(Succeeded|Failed)$/.test(status?.phase ?? '');
  const ends = ['Complete', 'Failed'];
  const isEnd = ({ type, status: state }: JobCondition) => ends.includes(type) && state === 'True';
  return groupKindOf(object) === 'batch/Job' && ((status?.conditions ?? []) as []).some(isEnd);
}

/** A temporary object of a backup, restore or move that is running. */
export function isTemporaryObject({ metadata }: KubernetesObject): boolean {
  const { labels, ownerReferences = [] } = metadata;
  return (
    labels?.[MANAGED_BY] === BACKUP_MANAGER ||
    ownerReferences.some(({ kind, name }) => kind === 'Job' && name.startsWith(BACKUP_MANAGER))
  );
}

function isBuiltIn(object: KubernetesObject): boolean {
  const name = nameOf(object);
  const { labels, annotations } = object.metadata;
  const hasMark = ([key, values]: [string, RegExp]) => {
    const value = labels?.[key] ?? annotations?.[key];
    return value !== undefined && values.test(value);
  };
  if (Object.entries(BUILT_IN_MARKS).some(hasMark)) return true;
  switch (groupKindOf(object)) {
    case '/ConfigMap':
      return name === 'kube-root-ca.crt' || CLUSTER_CONFIG_MAPS.has(keyOf(object));
    case '/PersistentVolume':
      return annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined;
    case '/Service':
    case '/Endpoints':
    case 'discovery.k8s.io/EndpointSlice':
      return namespaceOf(object) === 'default' && name === 'kubernetes';
    case 'networking.k8s.io/ServiceCIDR':
      return name === 'kubernetes';
    case 'scheduling.k8s.io/PriorityClass':
      return name.startsWith('system-');
    default:
      return false;
  }
}

/** These annotations are valid only in the cluster that wrote them. */
const LOCAL_ANNOTATIONS = [
  RESTORED_REVISIONS,
  RESTORING_ANNOTATION,
  INCOMPLETE_RESTORE_ANNOTATION,
  RESTORED_UID,
  KEPT_DATA_UID_ANNOTATION,
  UNEXAMINED,
  REPLACED_DATA,
  DATA_ORIGIN,
  FIRST_UID_ANNOTATION,
  REPLACE_VOLUME_ANNOTATION,
  'kubernetes.io/service-account.uid',
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'volume.beta.kubernetes.io/storage-provisioner',
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
];

/**
 * Returns the object without its cluster-specific fields. The UID is kept, because the owner
 * references of its dependents need it.
 */
export function withoutClusterFields(object: KubernetesObject): KubernetesObject {
  const { status: _status, ...rest } = object as KubernetesObject & { status?: unknown };
  const { name, namespace, uid, labels, annotations = {}, ownerReferences } = object.metadata;
  // Faults injected by `ordinal break` are not restored.
  const mine = Object.entries(withoutBreakage(annotations)).filter(
    ([key]) => !LOCAL_ANNOTATIONS.includes(key),
  );
  const metadata: ObjectMeta = {
    ...(name === undefined ? {} : { name }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(uid === undefined ? {} : { uid }),
    ...(labels === undefined ? {} : { labels }),
    ...(mine.length === 0 ? {} : { annotations: Object.fromEntries(mine) }),
    ...(ownerReferences === undefined ? {} : { ownerReferences }),
  };
  const status = statusToBackUp(object);
  const kept: KubernetesObject = { ...rest, metadata, ...(status && { status }) };
  // A PVC that has no volume yet still needs to know where its data is to come from.
  if (isClaim(object) && object.status?.phase === 'Pending') return kept;
  if (accountOfToken(kept) !== undefined) return withoutToken(kept as Secret);
  if (isVolume(kept)) return withoutBinding(kept);
  return groupKindOf(kept) === 'batch/Job' ? withoutUid(kept as Job) : withoutAssignedFields(kept);
}

/** A token is valid for one ServiceAccount of one cluster. The control plane issues a new one. */
function withoutToken({ data = {}, ...secret }: Secret): Secret {
  const { token: _token, 'ca.crt': _ca, namespace: _namespace, ...others } = data;
  return Object.keys(others).length > 0 ? { ...secret, data: others } : secret;
}

/** The volume stays reserved for a PVC of the same name. */
function withoutBinding(volume: PersistentVolume): PersistentVolume {
  if (!volume.spec?.claimRef) return volume;
  const { namespace = '', name = '' } = volume.spec.claimRef;
  return { ...volume, spec: { ...volume.spec, claimRef: { namespace, name } } };
}

/** A Job selects its pods by its UID, and the restored Job will have another one. */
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

/** Drops the fields that the cluster has assigned, or that it refuses in a new object. */
export function withoutAssignedFields(object: KubernetesObject): KubernetesObject {
  const { spec } = object as KubernetesObject & { spec?: Spec };
  const dropped = ASSIGNED_FIELDS[groupKindOf(object)];
  if (!spec || !dropped) return object;
  const kept = Object.entries(spec).filter(
    ([name, value]) => !dropped.includes(name) || (name === 'clusterIP' && value === 'None'),
  );
  return { ...object, spec: Object.fromEntries(kept) } as KubernetesObject;
}

const ASSIGNED_FIELDS: Readonly<Record<string, readonly string[]>> = {
  '/PersistentVolumeClaim': ['volumeName', 'dataSource', 'dataSourceRef'],
  '/Service': ['clusterIP', 'clusterIPs', 'healthCheckNodePort'],
  '/Pod': ['nodeName', 'ephemeralContainers'],
  '/Namespace': ['finalizers'],
};
