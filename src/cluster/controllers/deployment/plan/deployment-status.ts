// Computes the status of a Deployment from its ReplicaSets, including the rollout's progress.
import type {
  Deployment,
  DeploymentStatus,
  ReplicaSet,
} from '../../../../core/api/generated/types.ts';
import { findCondition, removeCondition } from '../../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';
import { withCondition, type Conditions } from './deployment-conditions.ts';
import { maxUnavailable, replicasOf } from './fenceposts.ts';
import {
  allSets,
  availableReplicasOf,
  sizeOf,
  sumOverReplicaSets,
  type DeploymentReplicaSets,
} from './replica-sets.ts';

/** The value of progressDeadlineSeconds that disables the deadline. */
const NO_DEADLINE = 2 ** 31 - 1;

export interface DeploymentStatusInput {
  readonly deployment: Deployment;
  readonly sets: DeploymentReplicaSets;
  /** The Deployment's conditions, including the changes of this sync. */
  readonly conditions: Conditions;
  readonly nowMs: number;
}

/** The replica counts and the Available condition. */
export function statusWithReplicaCounts(question: DeploymentStatusInput): DeploymentStatus {
  const { deployment, sets, nowMs } = question;
  const all = allSets(sets);
  const available = sumOverReplicaSets(all, availableReplicasOf);
  const serves = available >= replicasOf(deployment) - maxUnavailable(deployment);
  const { collisionCount } = deployment.status ?? {};
  const conditions = withCondition(
    question.conditions,
    {
      type: 'Available',
      status: serves ? 'True' : 'False',
      reason: serves ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
      message: `Deployment ${serves ? 'has' : 'does not have'} minimum availability.`,
    },
    { nowMs },
  );
  return {
    observedGeneration: deployment.metadata.generation,
    replicas: sumOverReplicaSets(all, actualSize),
    updatedReplicas: sets.newSet ? actualSize(sets.newSet) : 0,
    readyReplicas: sumOverReplicaSets(all, ({ status }) => status?.readyReplicas ?? 0),
    availableReplicas: available,
    unavailableReplicas: Math.max(sumOverReplicaSets(all, sizeOf) - available, 0),
    terminatingReplicas: sumOverReplicaSets(all, ({ status }) => status?.terminatingReplicas ?? 0),
    ...(collisionCount === undefined ? {} : { collisionCount }),
    conditions: [...conditions],
  };
}

function actualSize({ status }: ReplicaSet): number {
  return status?.replicas ?? 0;
}

/** Adds the Progressing and ReplicaFailure conditions, for `kubectl rollout status`. */
export function rolloutStatus(question: DeploymentStatusInput): DeploymentStatus {
  const status = statusWithReplicaCounts(question);
  const progress = progressOf(question, status);
  return { ...status, conditions: [...withFailure(question.sets, progress, question.nowMs)] };
}

export function hasDeadline({ spec }: Deployment): boolean {
  return (spec?.progressDeadlineSeconds ?? NO_DEADLINE) !== NO_DEADLINE;
}

export function isComplete(deployment: Deployment, status: DeploymentStatus = {}): boolean {
  const { updatedReplicas = 0, replicas = 0, availableReplicas = 0 } = status;
  const wanted = replicasOf(deployment);
  const isSeen = (status.observedGeneration ?? 0) >= (deployment.metadata.generation ?? 0);
  return (
    isSeen && [updatedReplicas, replicas, availableReplicas].every((count) => count === wanted)
  );
}

function progressOf(question: DeploymentStatusInput, status: DeploymentStatus): Conditions {
  const { deployment, sets, nowMs } = question;
  const conditions = status.conditions ?? [];
  if (!hasDeadline(deployment)) return removeCondition(conditions, 'Progressing');
  const current = findCondition(question.conditions, 'Progressing');
  // Scaling after a completed rollout does not start a new one.
  const isOver = current?.reason === 'NewReplicaSetAvailable';
  if (isOver && status.replicas === status.updatedReplicas) return conditions;
  const { newSet } = sets;
  const subject = newSet ? `ReplicaSet "${nameOf(newSet)}"` : `Deployment "${nameOf(deployment)}"`;
  const type = 'Progressing';
  if (isComplete(deployment, status)) {
    const message = `${subject} has successfully progressed.`;
    const reason = 'NewReplicaSetAvailable';
    return withCondition(conditions, { type, status: 'True', reason, message }, { nowMs });
  }
  if (hasProgressed(deployment, status)) {
    const message = `${subject} is progressing.`;
    const reason = 'ReplicaSetUpdated';
    // Update the condition even if it is unchanged, because the progress deadline counts from its
    // lastUpdateTime.
    return withCondition(
      conditions,
      { type, status: 'True', reason, message },
      { nowMs, again: true },
    );
  }
  if ((deadlineInMs(deployment, conditions, nowMs) ?? 0) >= 0) return conditions;
  const message = `${subject} has timed out progressing.`;
  const reason = 'ProgressDeadlineExceeded';
  return withCondition(conditions, { type, status: 'False', reason, message }, { nowMs });
}

function hasProgressed({ status: before = {} }: Deployment, now: DeploymentStatus): boolean {
  const old = ({ replicas = 0, updatedReplicas = 0 }: DeploymentStatus) =>
    replicas - updatedReplicas;
  return (
    (now.updatedReplicas ?? 0) > (before.updatedReplicas ?? 0) ||
    old(now) < old(before) ||
    (now.readyReplicas ?? 0) > (before.readyReplicas ?? 0) ||
    (now.availableReplicas ?? 0) > (before.availableReplicas ?? 0)
  );
}

/**
 * Milliseconds until the progress deadline, negative once it has passed. Undefined if there is no
 * deadline, no rollout is in progress, or the rollout has already failed.
 */
export function deadlineInMs(
  deployment: Deployment,
  conditions: Conditions,
  nowMs: number,
): number | undefined {
  if (!hasDeadline(deployment)) return undefined;
  const progressing = findCondition(conditions, 'Progressing');
  const isOver = ['NewReplicaSetAvailable', 'ProgressDeadlineExceeded'];
  if (!progressing || isOver.includes(progressing.reason ?? '')) return undefined;
  const sinceMs = parseTime(progressing.lastUpdateTime) ?? 0;
  return sinceMs + (deployment.spec?.progressDeadlineSeconds ?? 0) * 1000 - nowMs;
}

/**
 * Copies the ReplicaFailure condition from a ReplicaSet. The new ReplicaSet takes precedence,
 * because users are waiting for its pods.
 */
function withFailure(
  sets: DeploymentReplicaSets,
  conditions: Conditions,
  nowMs: number,
): Conditions {
  const type = 'ReplicaFailure';
  const ordered = sets.newSet ? [sets.newSet, ...sets.oldSets] : sets.oldSets;
  const failures = ordered.flatMap(({ status }) => findCondition(status?.conditions, type) ?? []);
  const [failure] = failures;
  if (!failure) return removeCondition(conditions, type);
  const { reason = '', message = '' } = failure;
  return withCondition(conditions, { type, status: 'True', reason, message }, { nowMs });
}
