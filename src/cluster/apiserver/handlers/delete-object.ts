// Deletes one object, or marks it as terminating, as the deletion plan decides.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { sleep } from '../../../core/base/clock.ts';
import { admissionRequest } from '../admission/admission-request.ts';
import { runValidatingAdmission, runMutatingAdmission } from '../admission/admission.ts';
import { thenMaybeAsync } from '../admission/maybe-async.ts';
import type { StoredObject } from '../api-request.ts';
import {
  changeObject,
  type ChangeResult,
  type ObjectChange,
  type ObjectTarget,
} from '../registry/object-store.ts';
import { behaviourOf } from '../served-kinds.ts';
import {
  checkDeletePreconditions,
  type DeleteOptions,
  type Preconditions,
} from './delete-options.ts';
import { planDeletion, type DeletionTraits } from './deletion.ts';
import { targetOf } from './get.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';

export interface DeletionResult {
  /** The object's last state, or its terminating state. */
  readonly stored: StoredObject;
  readonly gone: boolean;
  /** The warnings from admission. */
  readonly warnings: readonly string[];
}

/** Throws 403, 404 and 409. */
export async function deleteObject(
  context: HandlerContext,
  target: ResourceRequest,
  options: DeleteOptions,
): Promise<DeletionResult> {
  const { store } = context;
  const { dryRun, preconditions } = options;
  const behaviour = behaviourOf(target.resource);
  let thenRemove = false;
  let warnings: string[] = [];
  const decide = (current: KubernetesObject): ObjectChange | Promise<ObjectChange> => {
    checkDeletePreconditions(preconditions, current);
    const deletion = { operation: 'delete', object: current, old: undefined, dryRun } as const;
    const request = admissionRequest(context, target, deletion);
    ({ warnings } = request);
    const admitted = thenMaybeAsync(runMutatingAdmission(request), () =>
      runValidatingAdmission(request),
    );
    return thenMaybeAsync(admitted, () => next(current));
  };
  const next = (current: KubernetesObject): ObjectChange => {
    const ending = behaviour.beginEnd?.(current, options, context.clock);
    if (ending) return ending;
    const nowMs = context.clock.now();
    const step = planDeletion(current, { options, nowMs, traits: traitsOf(target) });
    thenRemove = step.next === 'mark' && step.thenRemove;
    if (step.next === 'mark') return { action: 'put', object: step.object };
    return { action: step.next === 'remove' ? 'delete' : 'keep' };
  };
  const result = await changeObject(store, targetOf(target), { decide, dryRun });
  const gone = result.deleted || thenRemove;
  if (thenRemove && !dryRun) {
    if (context.removalDelayMs) await sleep(context.clock, context.removalDelayMs);
    await remove(context, targetOf(target), uidOnly(result.stored, preconditions));
  }
  if (gone && !dryRun) await behaviour.follow?.(context, { before: result.stored.object });
  return { stored: result.stored, gone, warnings };
}

/** The second step of a two-step deletion. Another request may already have done it (API-907). */
async function remove(
  { store }: HandlerContext,
  target: ObjectTarget,
  preconditions: Preconditions,
): Promise<ChangeResult | undefined> {
  const decide = (current: KubernetesObject): ObjectChange => {
    checkDeletePreconditions(preconditions, current);
    return { action: (current.metadata.finalizers ?? []).length > 0 ? 'keep' : 'delete' };
  };
  try {
    return await changeObject(store, target, { decide, dryRun: false });
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

/** Marking the object has changed its resourceVersion, so only the UID can still be checked. */
function uidOnly({ object }: StoredObject, { uid }: Preconditions): Preconditions {
  return { uid: uid ?? object.metadata.uid, resourceVersion: undefined };
}

function traitsOf({ resource }: ResourceRequest): DeletionTraits {
  const usual = { grace: undefined, collectsGarbage: true, orphansByDefault: false };
  return { ...usual, ...behaviourOf(resource).deletion };
}

/** API-904: warns that deleting a Job orphans its pods by default. */
export function deletionWarnings(
  { resource }: ResourceRequest,
  { propagationPolicy, orphanDependents }: DeleteOptions,
): string[] {
  const { deletionWarning } = behaviourOf(resource);
  const isSaid = propagationPolicy !== undefined || orphanDependents !== undefined;
  return deletionWarning === undefined || isSaid ? [] : [deletionWarning];
}
