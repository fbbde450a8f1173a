// The long-running workloads, and the PVCs that these pods mount.
import { podTemplateOf } from '../../../../core/api/core/pod/pod-specs.ts';
import type {
  Container,
  LabelSelector,
  PersistentVolumeClaim,
  PodSpec,
} from '../../../../core/api/generated/types.ts';
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { ORDINAL_GROUP, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimName, ordinalsOf, podNameOf } from '../../../../core/api/ordinal/members.ts';

/** A volume of the pods that is a PVC. */
export interface PvcVolume {
  /** The volume's name in the pod. */
  readonly volume: string;
  /** One PVC, or one for each member of a set. */
  readonly claims: readonly string[];
  readonly template?: PersistentVolumeClaim;
}

export interface Workload {
  readonly object: KubernetesObject;
  readonly namespace: string;
  readonly replicas: number;
  /** The names of the pods of a set. Empty for other kinds. */
  readonly members: readonly string[];
  readonly selector: LabelSelector | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly pod: Partial<PodSpec>;
  readonly disks: readonly PvcVolume[];
  /** Deleting the set deletes the PVCs of its templates. */
  readonly deletesClaims: boolean;
}

const KINDS = ['StatefulSet', 'Deployment', 'DaemonSet', 'ReplicaSet', 'Pod'];
/** Keeps a mistyped number of replicas from filling the memory. */
const MEMBERS_MAX = 10_000;

export function workloadOf(object: KubernetesObject): Workload | undefined {
  const isOurs = object.kind === 'OrdinalSet' && object.apiVersion.startsWith(`${ORDINAL_GROUP}/`);
  if (!isOurs && !(KINDS.includes(object.kind) && isBuiltIn(object))) return undefined;
  return podWorkloadOf(object);
}

/** Describes the pods of any workload, also of a Job or a CronJob. */
export function podWorkloadOf(object: KubernetesObject): Workload {
  // The cast is safe, because the other kinds have a subset of a set's fields.
  const { spec } = object as AnySet;
  const template = podTemplateOf(object);
  const pod: Partial<PodSpec> = template?.spec ?? {};
  const replicas = spec?.replicas ?? 1;
  // A set that is scaled to zero counts as having one member, because that member's PVC probably
  // exists.
  const isSet = object.kind === 'OrdinalSet' || object.kind === 'StatefulSet';
  const length = isSet ? Math.min(Math.max(replicas, 1), MEMBERS_MAX) : 0;
  const ordinals = ordinalsOf({ ...object, spec: { ...spec, replicas: length } } as AnySet);
  const ofTemplates = (spec?.volumeClaimTemplates ?? []).map((claim) => ({
    volume: nameOf(claim),
    claims: ordinals.map((ordinal) => claimName(nameOf(claim), object, ordinal)),
    template: claim,
  }));
  const ofVolumes = (pod.volumes ?? []).flatMap(({ name, persistentVolumeClaim: source }) =>
    source && !ofTemplates.some(({ volume }) => volume === name)
      ? { volume: name, claims: [source.claimName] }
      : [],
  );
  return {
    object,
    namespace: namespaceOf(object),
    replicas,
    members: ordinals.map((ordinal) => podNameOf(object, ordinal)),
    selector: spec?.selector,
    labels: template?.metadata?.labels ?? {},
    pod,
    disks: [...ofTemplates, ...ofVolumes],
    deletesClaims: spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete',
  };
}

/** The PVCs that the controller of a set creates. Empty for other kinds. */
export function templateClaimsOf(object: KubernetesObject): KubernetesObject[] {
  const set = (object as AnySet).spec?.volumeClaimTemplates ? workloadOf(object) : undefined;
  if (!set || set.replicas === 0) return [];
  return set.disks.flatMap(({ template, claims }) =>
    (template ? claims : []).map((name) => ({
      ...template,
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: {
        name,
        namespace: set.namespace,
        labels: { ...template?.metadata?.labels, ...set.selector?.matchLabels },
        annotations: { ...template?.metadata?.annotations },
      },
    })),
  );
}

export const mountsOf = ({ volumeMounts = [] }: Container, { volume }: PvcVolume) =>
  volumeMounts.filter(({ name }) => name === volume);

/** The names of the PVCs that a container mounts. */
export const mountedClaimsOf = (user: { container: Container; workload: Workload }) =>
  user.workload.disks
    .filter((disk) => mountsOf(user.container, disk).length > 0)
    .flatMap((disk) => disk.claims);

/** The containers that mount one of the disks, without init containers. */
export const containersOn = ({ pod }: Workload, disks: readonly PvcVolume[]) =>
  (pod.containers ?? []).filter((container) =>
    disks.some((disk) => mountsOf(container, disk).length > 0),
  );

export const allContainers = ({ pod }: Workload) => [
  ...(pod.containers ?? []),
  ...(pod.initContainers ?? []),
];

/** The objects that are known beside a workload, by `KIND/NAMESPACE/NAME` for built-in kinds. */
export interface KnownObjects {
  readonly objects: ReadonlyMap<string, KubernetesObject>;
  /** Set by `withSecrets`. */
  readonly showsSecrets?: true;
}

/** An object of a built-in kind in the namespace of a workload. */
export function objectInNamespaceOf<T extends KubernetesObject>(
  { objects }: KnownObjects,
  { namespace }: Workload,
  [kind, name]: readonly [kind: string, name: string | undefined],
): T | undefined {
  return objects.get(`${kind}/${namespace}/${name}`) as T | undefined;
}
