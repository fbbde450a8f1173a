// A Deployment's ReplicaSets: one for its current template, and the old ones.
import type {
  Deployment,
  PodTemplateSpec,
  ReplicaSet,
} from '../../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { compareText } from '../../../../core/base/pure/text.ts';

export const HASH_LABEL = 'pod-template-hash';
export const REVISION = 'deployment.kubernetes.io/revision';

/** The current or the planned ReplicaSets of a Deployment. */
export interface DeploymentReplicaSets {
  /** The ReplicaSet of the current template, if it exists. */
  readonly newSet: ReplicaSet | undefined;
  readonly oldSets: readonly ReplicaSet[];
}

export function allSets({ newSet, oldSets }: DeploymentReplicaSets): ReplicaSet[] {
  return newSet ? [...oldSets, newSet] : [...oldSets];
}

export function sizeOf({ spec }: ReplicaSet): number {
  return spec?.replicas ?? 1;
}

export function availableReplicasOf({ status }: ReplicaSet): number {
  return status?.availableReplicas ?? 0;
}

/**
 * The pods that are certainly available. The status can be older than the spec, and even a current
 * one counts pods that are about to be deleted.
 */
export function certainlyAvailableReplicasOf(set: ReplicaSet): number {
  return Math.min(availableReplicasOf(set), sizeOf(set));
}

/** The ReplicaSets with at least one desired replica. */
export function activeSets(sets: readonly ReplicaSet[]): ReplicaSet[] {
  return sets.filter((set) => sizeOf(set) > 0);
}

export function sumOverReplicaSets(
  sets: readonly ReplicaSet[],
  count: (set: ReplicaSet) => number,
): number {
  return sets.reduce((sum, set) => sum + count(set), 0);
}

/** The revision annotation as a bigint; 0 if it is missing, and undefined if it is invalid. */
export function replicaSetRevisionOf({ metadata }: ReplicaSet): bigint | undefined {
  const text = metadata.annotations?.[REVISION];
  if (text === undefined) return 0n;
  return /^[+-]?[0-9]+$/.test(text) ? BigInt(text.replace('+', '')) : undefined;
}

export function byCreation(left: ReplicaSet, right: ReplicaSet): number {
  const [a, b] = [left, right].map(({ metadata }) => metadata.creationTimestamp ?? '');
  return a === b ? compareText(nameOf(left), nameOf(right)) : compareText(a ?? '', b ?? '');
}

/** If several ReplicaSets have the current template, the oldest counts as the new one. */
export function findNewAndOldReplicaSets(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
): DeploymentReplicaSets {
  const ordered = sets.toSorted(byCreation);
  const newSet = ordered.find((set) => isOfTemplate(set, deployment.spec?.template));
  return { newSet, oldSets: ordered.filter((set) => set !== newSet) };
}

/** True if the ReplicaSet has this pod template, ignoring the `pod-template-hash` label. */
export function isOfTemplate(set: ReplicaSet, template: PodTemplateSpec | undefined): boolean {
  return semanticEqual(withoutHash(set.spec?.template), withoutHash(template));
}

function withoutHash(template: PodTemplateSpec | undefined): PodTemplateSpec | undefined {
  const labels = template?.metadata?.labels;
  if (labels?.[HASH_LABEL] === undefined) return template;
  const { [HASH_LABEL]: _hash, ...others } = labels;
  return { ...template, metadata: { ...template?.metadata, labels: others } };
}
