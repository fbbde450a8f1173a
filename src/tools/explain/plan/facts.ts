// The input of explanations: the cluster's objects as they were read.
import type {
  ControllerRevision,
  CronJob,
  CustomResourceDefinition,
  DaemonSet,
  Deployment,
  Event,
  HorizontalPodAutoscaler,
  Ingress,
  IngressClass,
  Job,
  NetworkPolicy,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ResourceQuota,
  Service,
  StorageClass,
} from '../../../core/api/generated/types.ts';
import { keyOf, nameOf, uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { UnusableSecret } from '../../../core/api/networking/tls-secret.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { isClaimOfSet } from '../../../core/api/ordinal/members.ts';
import type { FileSystem } from '../../../core/api/storage/volume-usage.ts';
import { indexedBy } from '../../../core/base/pure/memoize.ts';
import type { EngineOptions } from '../../../statefulset/controller/plan/snapshot.ts';
import type { PodWithDataOutside } from '../../stops/plan/finding-states.ts';

/** A list that is undefined was not read: it may be forbidden, or nothing asked for it. */
export interface ClusterFacts {
  readonly nowMs: number;
  /** A wait has timed out, so even a container in its first minutes gets the full diagnosis. */
  readonly isOverdue?: boolean | undefined;
  /** The cluster is one of `ordinal up`. */
  readonly isOrdinal?: boolean | undefined;
  /** The options of the cluster's StatefulSet controller. */
  readonly options: EngineOptions;
  /** This list and the following ones, up to the autoscalers, cover only the namespace. */
  readonly pods: readonly Pod[];
  readonly claims?: readonly PersistentVolumeClaim[] | undefined;
  readonly sets?: readonly AnySet[] | undefined;
  readonly revisions?: readonly ControllerRevision[] | undefined;
  readonly events?: readonly Event[] | undefined;
  readonly quotas?: readonly ResourceQuota[] | undefined;
  readonly budgets?: readonly PodDisruptionBudget[] | undefined;
  readonly deployments?: readonly Deployment[] | undefined;
  readonly daemonSets?: readonly DaemonSet[] | undefined;
  readonly jobs?: readonly Job[] | undefined;
  readonly cronJobs?: readonly CronJob[] | undefined;
  readonly ingresses?: readonly Ingress[] | undefined;
  readonly networkPolicies?: readonly NetworkPolicy[] | undefined;
  readonly autoscalers?: readonly HorizontalPodAutoscaler[] | undefined;
  /** The Roles and RoleBindings, if a set spans several clusters. */
  readonly roles?: readonly KubernetesObject[] | undefined;
  /** All nodes if a pod is unscheduled or DaemonSets exist. Otherwise at least the pods' nodes. */
  readonly nodes?: readonly Node[] | undefined;
  /** Pods of all namespaces, for computing the nodes' free resources. */
  readonly allPods?: readonly Pod[] | undefined;
  readonly volumes?: readonly PersistentVolume[] | undefined;
  /** The retained volumes whose PVCs were deleted. */
  readonly releasedVolumes?: readonly PersistentVolume[] | undefined;
  readonly storageClasses?: readonly StorageClass[] | undefined;
  /** The names of the CSI drivers, if a PVC is unbound. */
  readonly drivers?: readonly string[] | undefined;
  readonly services?: readonly Service[] | undefined;
  readonly ingressClasses?: readonly IngressClass[] | undefined;
  /** The unusable TLS Secrets of Ingresses, by `namespace/name`. */
  readonly unfitSecrets?: ReadonlyMap<string, UnusableSecret> | undefined;
  /** Whether the objects that pods need exist, by `neededObjectKey`, as far as is known. */
  readonly exists?: ReadonlyMap<string, boolean> | undefined;
  /** The keys of those that exist. */
  readonly keys?: ReadonlyMap<string, readonly string[]> | undefined;
  readonly definitions?: readonly CustomResourceDefinition[] | undefined;
  /** How full the volumes of claims are, by `namespace/claim`. */
  readonly fills?: ReadonlyMap<string, ClaimUsageStats> | undefined;
  /** The pods whose databases keep their files outside their PVCs. */
  readonly dataOutside?: readonly PodWithDataOutside[] | undefined;
  /** Why the API server would not admit the next pod of a workload, by the workload's UID. */
  readonly refusedPods?: ReadonlyMap<string, string> | undefined;
  /** For a Patroni without a ready member: its logs by `logKey`, and what may be its records. */
  readonly coordination?:
    | { readonly logs: ReadonlyMap<string, string>; readonly objects: readonly KubernetesObject[] }
    | undefined;
  /** The log tails of crashed containers, and of members that are not ready, by `logKey`. */
  readonly logs?: ReadonlyMap<string, string> | undefined;
  /** The same for the running servers that may be replicas. */
  readonly replicaLogs?: ReadonlyMap<string, string> | undefined;
}

export interface NeededObject {
  readonly kind: 'Secret' | 'ConfigMap';
  readonly namespace: string;
  readonly name: string;
  /** The keys that the pod names. */
  readonly keys?: readonly string[];
}

export const neededObjectKey = ({ kind, namespace, name }: NeededObject) =>
  `${kind}/${namespace}/${name}`;

export interface ClaimUsageStats extends FileSystem {
  readonly capacityBytes: number;
  readonly availableBytes: number;
  /** Absent for a file system that has no fixed number of inodes. */
  readonly inodes?: number;
  readonly inodesFree?: number;
  /** The disk of the volume's node is full. */
  readonly isNodeFull?: true;
}

/** `shop/web-0/main`. */
export const logKey = (pod: KubernetesObject, container: string): string =>
  `${keyOf(pod)}/${container}`;

/** The time of an event, whichever of its fields has it. */
export function eventTime(event: Event): string {
  const { series, lastTimestamp, eventTime: first, metadata } = event;
  return series?.lastObservedTime ?? lastTimestamp ?? first ?? metadata.creationTimestamp ?? '';
}

/** The events about the objects with a kind and a name, such as `Pod/web-0`. */
export const eventsAbout = indexedBy(
  ({ involvedObject: { kind, name } }: Event) => `${kind}/${name}`,
);

/** The newest event about an object for which `wanted` is true. */
export function newestEvent(
  { events }: ClusterFacts,
  object: KubernetesObject,
  wanted: (event: Event) => boolean,
): Event | undefined {
  return eventsAbout(events, `${object.kind}/${nameOf(object)}`)
    .filter(({ involvedObject: { uid } }) => uid === undefined || uid === uidOf(object))
    .filter(wanted)
    .reduce<Event | undefined>(
      (newest, event) => (newest && eventTime(newest) >= eventTime(event) ? newest : event),
      undefined,
    );
}

/** The newest warning about an object. */
export function newestWarning(
  facts: ClusterFacts,
  object: KubernetesObject,
  reasons?: readonly string[],
): Event | undefined {
  return newestEvent(
    facts,
    object,
    ({ type, reason = '' }) => type === 'Warning' && (reasons?.includes(reason) ?? true),
  );
}

export const withName = indexedBy<KubernetesObject>(nameOf);

export function findNamed<T extends KubernetesObject>(
  list: readonly T[] | undefined,
  name: string,
): T | undefined {
  return withName(list, name)[0];
}

/** A member's PVC ends with the name of the set and an ordinal. Both names may have dashes. */
const mayBelongTo = indexedBy((claim: PersistentVolumeClaim) => {
  const words = nameOf(claim).split('-').slice(1, -1);
  return words.map((_, start) => words.slice(start).join('-'));
});

/** The PVCs whose names the set's templates give, also those of removed members. */
export const claimsOfSet = (set: AnySet, { claims }: Pick<ClusterFacts, 'claims'>) =>
  mayBelongTo(claims, nameOf(set)).filter((claim) => isClaimOfSet(set, nameOf(claim)));
