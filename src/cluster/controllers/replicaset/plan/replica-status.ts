// Computes the status of a ReplicaSet from its pods.
import type { Pod, ReplicaSetCondition } from '../../../../core/api/generated/types.ts';
import { findCondition, removeCondition } from '../../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { availableInMs, isAvailable, isReady } from '../../../../core/workload/plan/pod-state.ts';
import {
  countsTerminating,
  replicasOf,
  templateOf,
  type OwnedPods,
  type ReplicaOwner,
  type ReplicaStatus,
} from './replica-owner.ts';

const FAILURE = 'ReplicaFailure';

export interface ReplicaStatusInput {
  readonly pods: OwnedPods;
  /** The error message, if creating or deleting pods failed. */
  readonly failure: string | undefined;
  readonly nowMs: number;
}

export function replicaStatus(owner: ReplicaOwner, question: ReplicaStatusInput): ReplicaStatus {
  const { pods, nowMs } = question;
  const { active, terminating } = pods;
  const minReadySeconds = owner.spec?.minReadySeconds ?? 0;
  const ready = active.filter(isReady);
  const available = ready.filter((pod) => isAvailable(pod, { minReadySeconds, nowMs }));
  const conditions = conditionsOf(owner, question);
  return {
    replicas: active.length,
    fullyLabeledReplicas: active.filter((pod) => hasLabelsOfTemplate(owner, pod)).length,
    readyReplicas: ready.length,
    availableReplicas: available.length,
    ...(countsTerminating(owner) ? { terminatingReplicas: terminating.length } : {}),
    observedGeneration: owner.metadata.generation,
    ...(conditions.length > 0 ? { conditions: [...conditions] } : {}),
  };
}

/**
 * True if the status has changed. Missing counts are treated as zero, because the API omits zeros.
 */
export function statusDiffers({ status }: ReplicaOwner, next: ReplicaStatus): boolean {
  const nothing = { fullyLabeledReplicas: 0, readyReplicas: 0, availableReplicas: 0 };
  return !jsonEqual({ ...nothing, ...status }, next);
}

function hasLabelsOfTemplate(owner: ReplicaOwner, { metadata }: Pod): boolean {
  const wanted = Object.entries(templateOf(owner)?.metadata?.labels ?? {});
  return wanted.every(([name, value]) => metadata.labels?.[name] === value);
}

/** A failure that has already been reported keeps its condition unchanged. */
function conditionsOf(
  owner: ReplicaOwner,
  { pods, failure, nowMs }: ReplicaStatusInput,
): readonly ReplicaSetCondition[] {
  const conditions = owner.status?.conditions ?? [];
  if (failure === undefined) return removeCondition(conditions, FAILURE);
  if (findCondition(conditions, FAILURE)) return conditions;
  const condition: ReplicaSetCondition = {
    type: FAILURE,
    status: 'True',
    reason: pods.active.length < replicasOf(owner) ? 'FailedCreate' : 'FailedDelete',
    message: failure,
    lastTransitionTime: formatTime(nowMs),
  };
  return [...conditions, condition];
}

/**
 * Milliseconds until the next ready pod becomes available; undefined if no pod is waiting for
 * minReadySeconds.
 */
export function nextAvailabilityMs(
  owner: ReplicaOwner,
  { active }: OwnedPods,
  nowMs: number,
): number | undefined {
  const minReadySeconds = owner.spec?.minReadySeconds ?? 0;
  const waits = active
    .map((pod) => availableInMs(pod, { minReadySeconds, nowMs }))
    .filter((ms) => ms !== undefined);
  return waits.length === 0 ? undefined : Math.min(...waits);
}
