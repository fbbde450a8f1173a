// Applies the planned changes to ReplicaSets, and records the events.
import type { Deployment, ReplicaSet } from '../../../core/api/generated/types.ts';
import { isControlledBy, nameOf, namespacedName, uidOf } from '../../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isNamespaceTerminating,
  isNotFound,
} from '../../../core/api/meta/status-error.ts';
import { deployments, replicaSets } from '../../../core/api/resources.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import { TransientError, type EventRecorder } from '../../../core/client/controller-context.ts';
import type { OwnWrites } from '../../../core/workload/own-writes.ts';
import { withCondition } from './plan/deployment-conditions.ts';
import { hasDeadline } from './plan/deployment-status.ts';
import type { DeploymentPlan } from './plan/plan-deployment.ts';
import { allSets, isOfTemplate, sizeOf } from './plan/replica-sets.ts';

export interface ApplyContext {
  readonly client: Client;
  readonly recorder: EventRecorder;
  readonly writes: OwnWrites;
  readonly nowMs: number;
}

/**
 * Writes the planned ReplicaSets. `present` are the ReplicaSets that the plan was computed from.
 */
export async function applySets(
  deployment: Deployment,
  { sets, remove }: DeploymentPlan,
  { present, ...context }: ApplyContext & { readonly present: readonly ReplicaSet[] },
): Promise<void> {
  const { client } = context;
  const before = new Map(present.map((set) => [uidOf(set), set]));
  // Write the new ReplicaSet first.
  for (const set of allSets(sets).reverse()) {
    const previous = before.get(uidOf(set));
    if (!previous) await createSet(deployment, set, context);
    else if (previous !== set) await updateSet(deployment, { previous, set }, context);
  }
  for (const set of remove) {
    const preconditions = { uid: uidOf(set) };
    await client
      .resource(replicaSets)
      .delete(namespacedName(set), { preconditions })
      .catch((error: unknown) => {
        if (!isNotFound(error)) throw error;
      });
  }
}

async function updateSet(
  deployment: Deployment,
  { previous, set }: { previous: ReplicaSet; set: ReplicaSet },
  { client, recorder, writes }: ApplyContext,
): Promise<void> {
  writes.record(deployment, await client.resource(replicaSets).update(set));
  const from = sizeOf(previous);
  const to = sizeOf(set);
  if (from !== to) recorder.event(deployment, 'Normal', scaled(set, from));
}

function scaled(set: ReplicaSet, from: number): { reason: string; message: string } {
  const to = sizeOf(set);
  const where = `${from < to ? 'up' : 'down'} replica set ${nameOf(set)}`;
  return { reason: 'ScalingReplicaSet', message: `Scaled ${where} from ${from} to ${to}` };
}

async function createSet(
  deployment: Deployment,
  set: ReplicaSet,
  context: ApplyContext,
): Promise<void> {
  const { client, recorder, writes } = context;
  try {
    writes.record(deployment, await client.resource(replicaSets).create(set));
  } catch (error) {
    if (isAlreadyExists(error)) return await resolveCollision(deployment, set, context);
    if (!isNamespaceTerminating(error)) await tellFailure(deployment, { set, error }, context);
    throw error;
  }
  if (sizeOf(set) > 0) recorder.event(deployment, 'Normal', scaled(set, 0));
}

/**
 * Handles a ReplicaSet name that is already taken. If the existing ReplicaSet is ours from an
 * earlier try, it is used. Otherwise the Deployment's collision count is raised.
 */
async function resolveCollision(
  deployment: Deployment,
  set: ReplicaSet,
  { client, writes }: ApplyContext,
): Promise<void> {
  const name = namespacedName(set);
  const existing = await client.resource(replicaSets).get(name);
  const isOurs = isControlledBy(existing, deployment);
  if (isOurs && isOfTemplate(existing, deployment.spec?.template)) {
    writes.record(deployment, existing);
    return;
  }
  const collisionCount = (deployment.status?.collisionCount ?? 0) + 1;
  const status = { ...deployment.status, collisionCount };
  writes.record(
    deployment,
    await client.resource(deployments).updateStatus({ ...deployment, status }),
  );
  throw new TransientError(`the name ${nameOf(set)} is already in use, trying another one`);
}

async function tellFailure(
  deployment: Deployment,
  { set, error }: { set: ReplicaSet; error: unknown },
  { client, recorder, nowMs }: ApplyContext,
): Promise<void> {
  const reason = 'ReplicaSetCreateError';
  const message = `Failed to create new replica set "${nameOf(set)}": ${errorMessage(error)}`;
  recorder.event(deployment, 'Warning', { reason, message });
  if (!hasDeadline(deployment)) return;
  const statement = { type: 'Progressing', status: 'False', reason, message } as const;
  const conditions = withCondition(deployment.status?.conditions ?? [], statement, { nowMs });
  const status = { ...deployment.status, conditions: [...conditions] };
  // Ignore a failed status update, so that the caller reports the original create error.
  await client
    .resource(deployments)
    .updateStatus({ ...deployment, status })
    .catch(() => {});
}
