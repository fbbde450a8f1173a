// Turns the objects of an application into a copy that has no effect outside its namespace. Pure.
import { overrideVariantsOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type {
  Container,
  OwnerReference,
  PersistentVolumeClaim,
  PodSpec,
  RoleBinding,
  Service,
} from '../../../../core/api/generated/types.ts';
import { groupKindOf, isClaim } from '../../../../core/api/meta/group-kind.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { AWAITS_RESTORE, type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { memberClaimParts, ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { parseOrdinals, rangeContaining } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { BACKUP_MANAGER, MANAGED_BY } from '../../../../core/volume-copy/leased-job.ts';
import { withPodSpec } from '../../objects/claim-users.ts';
import { sharedVolumesOf, volumeText } from '../../objects/shared-volumes.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { withOperatorCa } from '../operators/own-databases.ts';
import { withoutMesh } from './without-mesh.ts';

/** The copy gets NetworkPolicies of its own, and needs no PodDisruptionBudget. */
const COPIED_KINDS = new Set([
  '/ConfigMap',
  '/PersistentVolumeClaim',
  '/Secret',
  '/Service',
  '/ServiceAccount',
  'rbac.authorization.k8s.io/Role',
  'rbac.authorization.k8s.io/RoleBinding',
]);

/**
 * Matches the annotations that would make a controller mirror the object to other namespaces, or
 * prune it.
 */
const ACTIVE_ANNOTATION = /^[^/]*(reflector|replicator|kubed\.|argoproj\.io|fluxcd\.io)/;

/**
 * True for a set or a Deployment. A Deployment is typed as a set, because it has all the fields
 * that are used here.
 */
export const isWorkload = (object: KubernetesObject): object is AnySet =>
  isSet(object) || groupKindOf(object) === 'apps/Deployment';

export interface TrialCopyOptions {
  /** Deletes the copy if the command is killed. */
  readonly owner: OwnerReference;
  /** The group and kind of the operator's object, if that is what is verified. */
  readonly customKind: string | undefined;
  /** For a set divided over clusters, the cluster whose members are in the backup. */
  readonly cluster: string | undefined;
}

export function trialCopy(
  wanted: readonly ObjectToRestore[],
  trial: TrialCopyOptions,
): ObjectToRestore[] {
  const claims = wanted.filter(({ volume }) => volume).map(({ object }) => nameOf(object));
  const isCopied = ({ object }: ObjectToRestore) =>
    isWorkload(object) || [...COPIED_KINDS, trial.customKind].includes(groupKindOf(object));
  const members = { claims, cluster: trial.cluster };
  return wanted.filter(isCopied).map(({ object, earlier, skipped, ...rest }) => ({
    ...rest,
    object: withOwner(unpaused(withOperatorCa(confineToNamespace(object, members))), trial.owner),
    earlier: earlier?.map((set) => confineToNamespace(set, members)),
    skipped: skipped?.by === 'operator' ? skipped : undefined,
  }));
}

/** A Deployment that is created paused gets no pods. */
const unpaused = (object: KubernetesObject) =>
  object.kind === 'Deployment' && isWorkload(object)
    ? { ...object, spec: { ...object.spec, paused: false } }
    : object;

function withOwner(object: KubernetesObject, owner: OwnerReference): KubernetesObject {
  const { labels, ownerReferences = [] } = object.metadata;
  const metadata = {
    ...object.metadata,
    labels: { ...labels, [MANAGED_BY]: BACKUP_MANAGER },
    // PVCs do not get the Job as an owner, because a restore would take that to mean that they are
    // still being filled.
    ownerReferences: [
      ...ownerReferences,
      ...(object.kind === 'PersistentVolumeClaim' ? [] : [owner]),
    ],
  };
  return { ...object, metadata };
}

/** Removes what would let the object affect anything outside its namespace. */
export function confineToNamespace<T extends KubernetesObject>(
  object: T,
  { claims, cluster }: Pick<TrialCopyOptions, 'cluster'> & { readonly claims: readonly string[] },
): T {
  const local = isSet(object) ? unfenced(withLocalMembers(object, claims, cluster)) : object;
  const others = Object.entries(object.metadata.annotations ?? {}).filter(
    ([key]) => key !== AWAITS_RESTORE && !ACTIVE_ANNOTATION.test(key),
  );
  // A DNS controller would publish the copy under the names of the original.
  const annotations = object.kind === 'Service' ? {} : Object.fromEntries(others);
  const metadata = { ...object.metadata, annotations };
  return withoutMesh({ ...withPodSpec(confined(local), confinedPod), metadata } as T);
}

export const isExternalName = (object: KubernetesObject) =>
  (object as Service).spec?.type === 'ExternalName';

function confined(object: KubernetesObject): KubernetesObject {
  const kind = groupKindOf(object);
  if (isClaim(object)) {
    // A PVC that was Pending in the backup may name its volume.
    const { volumeName: _volume, ...spec } = object.spec ?? {};
    return { ...object, spec } as PersistentVolumeClaim;
  }
  if (kind === '/Service') {
    const { clusterIP, ports, selector, publishNotReadyAddresses } = (object as Service).spec ?? {};
    const spec = { clusterIP, ports, selector, publishNotReadyAddresses };
    return { ...object, spec } as Service;
  }
  if (kind !== 'rbac.authorization.k8s.io/RoleBinding') return object;
  const own = namespaceOf(object);
  const subjects = (object as RoleBinding).subjects?.filter(
    ({ kind: subject, namespace }) => subject === 'ServiceAccount' && (namespace || own) === own,
  );
  return { ...object, subjects } as RoleBinding;
}

/** The members of other clusters have no data in this backup, so they stay offline. */
function withLocalMembers(set: AnySet, claims: readonly string[], cluster?: string): AnySet {
  if (!set.spec?.clusters) return set;
  const { clusters, ...spec } = set.spec;
  const own = clusters.find(({ context }) => context === cluster);
  const isHere = (ordinal: number) =>
    own
      ? rangeContaining(parseOrdinals(own.ordinals), ordinal) !== undefined
      : claims.some((claim) => memberClaimParts(claim, set)?.ordinal === `${ordinal}`);
  const offline = [
    ...(spec.ordinals?.offline ?? []),
    ...ordinalsOf(set).filter((ordinal) => !isHere(ordinal)),
  ];
  const { fence: _fence, ...hooks } = spec.hooks ?? {};
  return { ...set, spec: { ...spec, hooks, ordinals: { ...spec.ordinals, offline } } };
}

/** Fencing would need the API server. */
function unfenced(set: AnySet): AnySet {
  if (!set.spec) return set;
  const { fencing: _fencing, ...spec } = set.spec;
  return { ...set, spec };
}

/** Removes the host ports and the priority, so that the copy takes no port and preempts no pod. */
function confinedPod({ priorityClassName: _class, priority: _priority, ...pod }: PodSpec): PodSpec {
  const withoutHostPorts = (container: Container) => ({
    ...container,
    ports: container.ports?.map(({ hostPort: _port, hostIP: _address, ...port }) => port),
  });
  const initContainers = pod.initContainers?.map(withoutHostPorts);
  return { ...pod, containers: pod.containers.map(withoutHostPorts), initContainers };
}

/** How the pods could affect the original in spite of NetworkPolicies; undefined if they cannot. */
export function isolationLeakOf(wanted: readonly ObjectToRestore[]): string | undefined {
  const sets = wanted.flatMap(({ object, earlier }) => [object, ...(earlier ?? [])]);
  for (const set of sets.filter(isWorkload).flatMap(overrideVariantsOf)) {
    const spec = set.spec?.template.spec;
    if (spec?.hostNetwork) return `the pods of ${set.kind} ${nameOf(set)} use the host's network`;
    const [volume] = spec ? sharedVolumesOf(spec).map(volumeText) : [];
    if (volume) return `the pods of ${set.kind} ${nameOf(set)} can write to the ${volume}`;
  }
  return undefined;
}
