// Carries out a plan. Slow work, such as hooks and volume measurements, runs outside the sync.
import type { PersistentVolumeClaim, Pod } from '../../core/api/generated/types.ts';
import { keyOf, nameOf, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import {
  isAlreadyExists,
  isConflict,
  isNotFound,
  isTooManyRequests,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims, pods } from '../../core/api/resources.ts';
import { REPLACE_VOLUME_ANNOTATION } from '../../core/api/storage/lost-volume.ts';
import { sleep, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Client, ResourceClient } from '../../core/client/client.ts';
import { TransientError } from '../../core/client/controller-context.ts';
import { deleteClaim } from '../../core/volume-guard/guard.ts';
import { emptinessIfUnbound } from '../../core/volume-guard/plan/reason.ts';
import type { RunInPod } from '../../core/workload/run-hook.ts';
import { joinErrors, slowStart } from '../../core/workload/slow-start.ts';
import type { WriteLog } from '../../core/workload/write-log.ts';
import { withAdmissibleGuard } from './fencing/admit-guard.ts';
import type { LostPods } from './fencing/lost-pods.ts';
import type { HookRunner } from './membership/hook-runner.ts';
import { repairPod } from './plan/repair-pod.ts';
import type { Action, ClaimChanges, Plan, PlanStage, MemberTask } from './plan/snapshot.ts';
import type { ClaimWrite } from './plan/volumes/claim-writes.ts';
import { isToBeReplaced } from './plan/volumes/replacement.ts';
import { finishResize, resizePod } from './rollout/resize-pod.ts';
import type { TrackedCache } from './set-caches.ts';
import type { SetEvents } from './status/set-events.ts';
import { ClaimEditor } from './volumes/claim-editor.ts';
import { migrateClaim } from './volumes/migrate-claim.ts';

/**
 * SS-809: a write that conflicts is tried 4 times. The delay starts at 10 ms and grows by a factor
 * of 5.
 */
const CONFLICT_TRIES_MAX = 4;
const CONFLICT_DELAY_MS = 10;
const CONFLICT_DELAY_FACTOR = 5;

type DeletePod = Extract<Action, { type: 'delete-pod' }>;

export interface ApplyContext {
  readonly client: Client;
  readonly set: AnySet;
  readonly writes: WriteLog<TrackedCache>;
  readonly events: SetEvents;
  readonly clock: Clock;
  readonly hooks: Pick<HookRunner, 'run'>;
  /** Reads a member's SELinux level for the helper pod of a migration. */
  readonly runInPod?: RunInPod | undefined;
  readonly lostPods: Pick<LostPods, 'release'>;
  /** Reads a pod of the set's namespace from the cache again, after a conflict. */
  readonly cachedPod: (name: string) => Pod | undefined;
  /** The edits of claim templates to pass on, whatever becomes of the plan (OS-416). */
  readonly claimWrites?: readonly ClaimWrite[];
}

export interface ApplyResult {
  /** Pods deleted by the update step, for SS-546. */
  readonly updateDeletions: number;
  /** The error that stopped the plan early, if any. */
  readonly error: unknown;
  /** The PVCs that were expanded or edited, by name. */
  readonly editedClaims: ReadonlyMap<string, PersistentVolumeClaim>;
}

/**
 * OS-207: the scale-down steps, which still run after a pod creation was rejected, because they may
 * free the quota that the pod needs.
 */
const AFTER_REFUSED_PODS: readonly PlanStage['step'][] = ['condemned-claims', 'condemned'];

/** The number of pods that these stages delete for an update (SS-546). */
export const updateDeletionsOf = (stages: readonly PlanStage[]): number =>
  stages
    .flatMap(({ step, tasks }) => (step === 'update' ? tasks.flatMap((task) => task.actions) : []))
    .filter(({ type }) => type === 'delete-pod').length;

/** Runs the stages in order up to the first one with an error (SS-302). Never throws. */
export async function applyPlan(plan: Plan, context: ApplyContext): Promise<ApplyResult> {
  let updateDeletions = 0;
  const editor = new ClaimEditor(context.claimWrites ?? [], context);
  const run = async (stage: PlanStage, task: MemberTask) => {
    for (const action of task.actions) await applyAction(action, context, editor);
    updateDeletions += updateDeletionsOf([{ ...stage, tasks: [task] }]);
  };
  let error: unknown;
  for (const stage of plan.stages) {
    if (error !== undefined && !AFTER_REFUSED_PODS.includes(stage.step)) continue;
    try {
      if (stage.order === 'slow-start') await slowStart(stage.tasks, (task) => run(stage, task));
      else for (const task of stage.tasks) await run(stage, task);
    } catch (thrown) {
      error ??= thrown;
      const isParallel = context.set.kind === 'OrdinalSet' && stage.order === 'slow-start';
      if (!isParallel || stage.step !== 'replicas') break;
    }
  }
  const editError = await editor.finish();
  return { updateDeletions, error: error ?? editError, editedClaims: editor.written };
}

function applyAction(action: Action, context: ApplyContext, editor: ClaimEditor): Promise<void> {
  switch (action.type) {
    case 'create-pod':
      return createPod(action.pod, action.claims, context);
    case 'repair-claims':
      return repairClaims(action.claims, context);
    case 'update-pod':
      return updatePod(action.pod, action.claims, context);
    case 'resize-pod':
      return resizePod(action.pod, action.revision, context);
    case 'finish-resize':
      return finishResize(action.pod, action.revision, context);
    case 'update-claims':
      return updateClaims(action.claims, context);
    case 'grow-claims':
      return growClaims(action.claims, editor);
    case 'delete-claim':
      return removeClaim(action.claim, context);
    case 'migrate-claim':
      return migrateClaim(action.migration, context);
    case 'release-pod':
      return releasePod(action, context);
    case 'run-hook':
      return context.hooks.run(context.set, action.pod, action.call);
    case 'delete-pod':
      return deletePod(action, context);
  }
}

/** SS-208, SS-651 … SS-655: PVCs are created before their pod, and each creation emits an event. */
async function createPod(pod: Pod, claims: ClaimChanges, context: ApplyContext): Promise<void> {
  const { client, events } = context;
  try {
    await createClaims(claims, context);
  } catch (error) {
    events.pod('Create', nameOf(pod), error);
    throw error;
  }
  let failure: unknown;
  try {
    const fitting = context.set.spec?.fencing ? await withAdmissibleGuard(client, pod) : pod;
    record(context, 'pods', await client.resource(pods).create(fitting));
  } catch (error) {
    if (isAlreadyExists(error)) throw error;
    failure = error;
  }
  if (failure === undefined) await updateClaimsOrReport(claims, context);
  events.pod('Create', nameOf(pod), failure);
  if (failure !== undefined) throw failure;
}

/** SS-212, SS-656: creates the missing PVCs of a Pending pod, without recreating the pod. */
async function repairClaims(claims: ClaimChanges, context: ApplyContext): Promise<void> {
  await createClaims(claims, context);
  await updateClaimsOrReport(claims, context);
}

async function updateClaimsOrReport(claims: ClaimChanges, context: ApplyContext): Promise<void> {
  try {
    await updateClaims(claims, context);
  } catch (error) {
    context.events.pod('Update', claims.podName, error);
    throw error;
  }
}

/**
 * SS-313, SS-658: updates a pod and its PVCs, and emits one event regardless of the number of
 * retries.
 */
async function updatePod(pod: Pod, claims: ClaimChanges, context: ApplyContext): Promise<void> {
  const { events } = context;
  try {
    await createClaims(claims, context);
    await updateClaims(claims, context);
    await writeIdentity(pod, context);
  } catch (error) {
    events.pod('Update', nameOf(pod), error);
    throw error;
  }
  events.pod('Update', nameOf(pod));
}

/**
 * SS-809: repairs the pod's identity. After a conflict, the repair is retried on the latest cached
 * pod.
 */
async function writeIdentity(pod: Pod, context: ApplyContext): Promise<void> {
  const { client, set, clock, cachedPod } = context;
  let next = pod;
  for (let tries = 1, delayMs = CONFLICT_DELAY_MS; ; tries++, delayMs *= CONFLICT_DELAY_FACTOR) {
    try {
      record(context, 'pods', await client.resource(pods).update(next));
      return;
    } catch (error) {
      if (!isConflict(error) || tries === CONFLICT_TRIES_MAX) throw error;
    }
    await sleep(clock, delayMs);
    const cached = cachedPod(nameOf(pod));
    if (!cached || uidOf(cached) !== uidOf(pod)) continue;
    next = repairPod(set, cached);
    if (next === cached) return; // repaired by someone else
  }
}

/**
 * Creates the missing PVCs. It tries all of them even if some fail, and combines the errors
 * (SS-208, SS-210, SS-211).
 */
async function createClaims(claims: ClaimChanges, context: ApplyContext): Promise<void> {
  const errors: unknown[] = claims.terminating.map(
    (name) => new Error(`pvc ${name} is being deleted`),
  );
  for (const claim of claims.create) {
    try {
      record(
        context,
        'claims',
        await context.client.resource(persistentVolumeClaims).create(claim),
      );
      context.events.claim(claims.podName, claim);
    } catch (error) {
      context.events.claim(claims.podName, claim, error);
      const message = `failed to create PVC ${nameOf(claim)}: ${errorMessage(error)}`;
      errors.push(new Error(message, { cause: error }));
    }
  }
  if (errors.length > 0) throw joinErrors(errors);
}

async function updateClaims(claims: ClaimChanges, context: ApplyContext): Promise<void> {
  for (const name of claims.conflicting) context.events.conflictingController(name);
  for (const claim of claims.update) await updateClaim(claim, context);
}

/** OS-401: fails if the StorageClass cannot expand volumes, and then skips the remaining PVCs. */
async function growClaims({ update }: ClaimChanges, editor: ClaimEditor): Promise<void> {
  for (const claim of update) await editor.grow(claim);
}

/**
 * OS-412, OS-413: deletes a PVC only if it is unchanged, so a PVC that was bound in the meantime is
 * kept.
 */
async function removeClaim(claim: PersistentVolumeClaim, context: ApplyContext): Promise<void> {
  const reason = emptinessIfUnbound(claim) ?? { is: 'asked', by: REPLACE_VOLUME_ANNOTATION };
  const deleted = await deleteClaim(context.client, claim, { reason, ifUnchanged: true });
  if (!deleted) return;
  if ('spec' in deleted) record(context, 'claims', deleted);
  if (isToBeReplaced(claim)) context.events.memberReplaced(nameOf(claim));
  else context.events.claimReplaced(nameOf(claim));
}

async function updateClaim(claim: PersistentVolumeClaim, context: ApplyContext): Promise<void> {
  try {
    record(context, 'claims', await context.client.resource(persistentVolumeClaims).update(claim));
  } catch (error) {
    throw new Error(
      `could not update claim ${nameOf(claim)} for delete policy ownerRefs: ${errorMessage(error)}`,
      { cause: error },
    );
  }
}

/**
 * SS-338, SS-654: deletes or evicts a pod. The UID precondition protects a replacement pod with the
 * same name (SS-807). Unlike upstream, the next sync waits until the cache shows the deletion.
 * Otherwise, a rollout that is reverted in between would take down one pod too many
 * (test/exhaustive).
 */
async function deletePod(action: DeletePod, context: ApplyContext): Promise<void> {
  const { name, uid, evicts } = action;
  const { client, set, events } = context;
  const options = uid === undefined || uid === '' ? {} : { preconditions: { uid } };
  const pod = { namespace: namespaceOf(set), name };
  const api = client.resource(pods);
  try {
    const deleted = evicts ? await evict(api, pod, options) : await api.delete(pod, options);
    if ('spec' in deleted) record(context, 'pods', deleted);
  } catch (error) {
    // The PDB refused the eviction, because another member was disrupted in the meantime.
    if (evicts && isTooManyRequests(error)) {
      throw new TransientError(errorMessage(error), { cause: error });
    }
    // The pod was replaced or changed. The next sync decides from the current state.
    if (isConflict(error)) throw error;
    if (!isNotFound(error)) {
      events.pod('Delete', name, error);
      throw error;
    }
  }
  events.pod('Delete', name);
}

async function releasePod(
  { pod, leaseSeconds }: { readonly pod: Pod; readonly leaseSeconds: number },
  context: ApplyContext,
): Promise<void> {
  const deleted = await context.lostPods.release(context.set, pod, leaseSeconds);
  if (deleted) record(context, 'pods', deleted);
}

/** Evicts the pod, and returns its state after the eviction was granted. */
async function evict(
  api: ResourceClient<Pod>,
  pod: { namespace: string; name: string },
  deleteOptions: object,
): Promise<Pod> {
  const type = { apiVersion: 'policy/v1', kind: 'Eviction' };
  const target = { ...pod, subresource: 'eviction' };
  await api.createSubresource(target, { ...type, metadata: pod, deleteOptions });
  return await api.get(pod);
}

function record(
  { writes, set }: ApplyContext,
  cache: TrackedCache,
  written: Pod | PersistentVolumeClaim,
): void {
  writes.record({ key: keyOf(set), uid: uidOf(set) }, cache, written);
}
