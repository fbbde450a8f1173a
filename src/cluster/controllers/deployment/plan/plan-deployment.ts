// Plans one step of a Deployment: which ReplicaSets to create, scale or delete. The next step
// follows when they have reacted.
import type {
  Deployment,
  DeploymentStatus,
  Pod,
  ReplicaSet,
} from '../../../../core/api/generated/types.ts';
import { canonicalJson } from '../../../../core/api/meta/canonical-json.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { fnv32, safeEncode } from '../../../../core/api/meta/fnv.ts';
import {
  controllerReference,
  isObserved,
  isTerminating,
  nameOf,
  namespaceOf,
} from '../../../../core/api/meta/object.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { withCondition, type Conditions } from './deployment-conditions.ts';
import {
  statusWithReplicaCounts,
  deadlineInMs,
  hasDeadline,
  isComplete,
  rolloutStatus,
  type DeploymentStatusInput,
} from './deployment-status.ts';
import { isRolling } from './fenceposts.ts';
import {
  allSets,
  byCreation,
  findNewAndOldReplicaSets,
  HASH_LABEL,
  replicaSetRevisionOf,
  sizeOf,
  sumOverReplicaSets,
  type DeploymentReplicaSets,
} from './replica-sets.ts';
import { newReplicaSetSize, rollingUpdateStep } from './roll-out.ts';
import { isScalingEvent, resize, scaleSets } from './scale-sets.ts';
import { asNewestRevision, withReplicaAnnotations } from './set-annotations.ts';

export interface DeploymentInput {
  readonly deployment: Deployment;
  /** The ReplicaSets that the Deployment owns. */
  readonly replicaSets: readonly ReplicaSet[];
  readonly podsOf: (set: ReplicaSet) => readonly Pod[];
  readonly nowMs: number;
}

export interface DeploymentPlan {
  /** The desired ReplicaSets. One without a UID must be created. */
  readonly sets: DeploymentReplicaSets;
  /** The old ReplicaSets beyond the revision history limit. */
  readonly remove: readonly ReplicaSet[];
  readonly status: DeploymentStatus;
  /** The delay until the progress deadline must be checked again. */
  readonly recheckMs: number | undefined;
}

export function planDeployment(question: DeploymentInput): DeploymentPlan {
  const { deployment, replicaSets, nowMs } = question;
  const sets = asRevision(deployment, findNewAndOldReplicaSets(deployment, replicaSets));
  const conditions = notedConditions(deployment, sets, nowMs);
  const known = { deployment, conditions, nowMs };
  if (isTerminating(deployment)) return settled(sets, statusWithReplicaCounts({ ...known, sets }));
  if (deployment.spec?.paused || isScalingEvent(deployment, sets)) {
    const remove = deployment.spec?.paused ? outdated(deployment, sets) : [];
    const scaled = scaleSets(deployment, sets);
    return { ...settled(scaled, statusWithReplicaCounts({ ...known, sets: scaled })), remove };
  }
  return rollOut(question, { ...known, sets });
}

function settled(sets: DeploymentReplicaSets, status: DeploymentStatus): DeploymentPlan {
  return { sets, remove: [], status, recheckMs: undefined };
}

function rollOut(question: DeploymentInput, found: DeploymentStatusInput): DeploymentPlan {
  const { deployment, nowMs } = found;
  const step = isRolling(deployment) ? roll(found) : recreate(question, found);
  const status = rolloutStatus({ ...step, conditions: createdCondition(step) });
  const remove = step.isLast && isComplete(deployment, deployment.status);
  const waitMs = deadlineInMs(deployment, status.conditions ?? [], nowMs);
  return {
    sets: step.sets,
    remove: remove ? outdated(deployment, step.sets) : [],
    status,
    // Add 1 ms, because the deadline must have passed.
    recheckMs: waitMs === undefined ? undefined : Math.max(waitMs, 0) + 1,
  };
}

interface Step extends DeploymentStatusInput {
  /** True if no ReplicaSet needs further scaling after this step. */
  readonly isLast: boolean;
}

function roll(found: DeploymentStatusInput): Step {
  const full = withNewSet(found.deployment, found.sets);
  const sets = rollingUpdateStep(found.deployment, full);
  return { ...found, sets, isLast: allSets(sets).every((set) => allSets(full).includes(set)) };
}

/** The old pods end before the first new one starts. */
function recreate({ podsOf }: DeploymentInput, found: DeploymentStatusInput): Step {
  const { deployment, sets } = found;
  const oldSets = sets.oldSets.map((set) => resize(set, 0, deployment));
  const isShrinking = oldSets.some((set, index) => set !== sets.oldSets[index]);
  const pods = sets.oldSets.flatMap(podsOf);
  const isBusy = sumOverReplicaSets(sets.oldSets, ({ status }) => status?.replicas ?? 0) > 0;
  if (isShrinking || isBusy || pods.some((pod) => !isTerminal(pod))) {
    return { ...found, sets: { ...sets, oldSets }, isLast: false };
  }
  const full = withNewSet(deployment, sets);
  const newSet = resize(full.newSet, newReplicaSetSize(deployment, full), deployment);
  return { ...found, sets: { ...full, newSet }, isLast: true };
}

/** Adds the ReplicaSet of the current template, with its initial size. */
function withNewSet(
  deployment: Deployment,
  sets: DeploymentReplicaSets,
): DeploymentReplicaSets & { readonly newSet: ReplicaSet } {
  if (sets.newSet) return { ...sets, newSet: sets.newSet };
  const built = withReplicaAnnotations(buildNewSet(deployment), deployment);
  const newSet = asNewestRevision(built, { deployment, revision: nextRevision(sets) });
  const size = newReplicaSetSize(deployment, { ...sets, newSet });
  return { ...sets, newSet: resize(newSet, size, deployment) };
}

function nextRevision({ oldSets }: DeploymentReplicaSets): bigint {
  const revisions = oldSets.map((set) => replicaSetRevisionOf(set) ?? 0n);
  return revisions.reduce((last, own) => (own > last ? own : last), 0n) + 1n;
}

/** Gives the current ReplicaSet the highest revision and the Deployment's minReadySeconds. */
function asRevision(deployment: Deployment, sets: DeploymentReplicaSets): DeploymentReplicaSets {
  if (!sets.newSet?.spec) return sets;
  const newSet = asNewestRevision(sets.newSet, { deployment, revision: nextRevision(sets) });
  const minReadySeconds = deployment.spec?.minReadySeconds ?? 0;
  if (!newSet.spec || (newSet.spec.minReadySeconds ?? 0) === minReadySeconds) {
    return { ...sets, newSet };
  }
  return { ...sets, newSet: { ...newSet, spec: { ...newSet.spec, minReadySeconds } } };
}

/** Updates Progressing for a pause, a resume, or a ReplicaSet that already has the template. */
function notedConditions(
  deployment: Deployment,
  { newSet }: DeploymentReplicaSets,
  nowMs: number,
): Conditions {
  const conditions = deployment.status?.conditions ?? [];
  if (!hasDeadline(deployment)) return conditions;
  const type = 'Progressing';
  const reason = findCondition(conditions, type)?.reason;
  const { paused = false } = deployment.spec ?? {};
  const isNoted = reason === 'DeploymentPaused';
  if (reason !== 'ProgressDeadlineExceeded' && paused !== isNoted && !isTerminating(deployment)) {
    const word = paused ? 'paused' : 'resumed';
    const why = paused ? 'DeploymentPaused' : 'DeploymentResumed';
    const message = `Deployment is ${word}`;
    return withCondition(conditions, { type, status: 'Unknown', reason: why, message }, { nowMs });
  }
  if (reason !== undefined || !newSet) return conditions;
  const message = `Found new replica set "${nameOf(newSet)}"`;
  const why = 'FoundNewReplicaSet';
  return withCondition(conditions, { type, status: 'True', reason: why, message }, { nowMs });
}

/**
 * Sets Progressing when the new ReplicaSet is about to be created, which starts the progress
 * deadline.
 */
function createdCondition({
  deployment,
  sets,
  conditions,
  nowMs,
}: DeploymentStatusInput): Conditions {
  const { newSet } = sets;
  if (!newSet || newSet.metadata.uid !== undefined || !hasDeadline(deployment)) return conditions;
  const message = `Created new replica set "${nameOf(newSet)}"`;
  const reason = 'NewReplicaSetCreated';
  return withCondition(
    conditions,
    { type: 'Progressing', status: 'True', reason, message },
    { nowMs },
  );
}

/**
 * The old ReplicaSets that exceed `revisionHistoryLimit` and have no pods, oldest revision first.
 */
function outdated({ spec }: Deployment, { oldSets }: DeploymentReplicaSets): ReplicaSet[] {
  const living = oldSets.filter((set) => !isTerminating(set));
  const tooMany = Math.max(living.length - (spec?.revisionHistoryLimit ?? living.length), 0);
  const ordered = living.toSorted((left, right) => {
    const a = replicaSetRevisionOf(left);
    const b = replicaSetRevisionOf(right);
    if (a === undefined || b === undefined || a === b) return byCreation(left, right);
    return a < b ? -1 : 1;
  });
  return ordered.slice(0, tooMany).filter((set) => {
    return isObserved(set) && (set.status?.replicas ?? 0) === 0 && sizeOf(set) === 0;
  });
}

/** The length limit of a DNS subdomain. */
const NAME_LENGTH_MAX = 253;

/** Builds an empty ReplicaSet. Its name follows from the template, which prevents duplicates. */
function buildNewSet(deployment: Deployment): ReplicaSet {
  const { template, selector, minReadySeconds } = deployment.spec ?? {};
  const collisions = deployment.status?.collisionCount ?? 0;
  const hash = safeEncode(String(fnv32(canonicalJson(template) + String(collisions))));
  const labels = { ...template?.metadata?.labels, [HASH_LABEL]: hash };
  const start = nameOf(deployment).slice(0, NAME_LENGTH_MAX - 1 - hash.length);
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `${start}-${hash}`,
      namespace: namespaceOf(deployment),
      labels,
      ownerReferences: [controllerReference(deployment)],
    },
    spec: {
      replicas: 0,
      ...(minReadySeconds === undefined ? {} : { minReadySeconds }),
      selector: { ...selector, matchLabels: { ...selector?.matchLabels, [HASH_LABEL]: hash } },
      template: { ...template, metadata: { ...template?.metadata, labels } },
    },
  };
}
