// Carries out the plan of a sync, and writes the set's status before and after that.
import { findCondition } from '../../core/api/meta/conditions.ts';
import { keyOf, namespaceOf, splitKey, uidOf } from '../../core/api/meta/object.ts';
import { isNotFound, isNotFoundOrConflict } from '../../core/api/meta/status-error.ts';
import type { AnySet, AnySetStatus } from '../../core/api/ordinal/any-set.ts';
import { SYNC_FAILED } from '../../core/api/ordinal/condition-names.ts';
import { monotonicMs } from '../../core/base/clock.ts';
import { applyPlan, updateDeletionsOf } from './apply-plan.ts';
import type { BudgetReport } from './plan/membership/other-budgets.ts';
import { messageDelayMs } from './plan/rollout/awaited-pod.ts';
import { withReadiness } from './plan/rollout/conditions.ts';
import { newFailures } from './plan/rollout/progress.ts';
import { startsRecreation } from './plan/rollout/recreate.ts';
import type { Plan } from './plan/snapshot.ts';
import { finishStatus, onlyMessageDiffers, statusToWriteFirst } from './plan/status.ts';
import { claimEditRecord, editsAfter, type ClaimEdit } from './plan/volumes/claim-edits.ts';
import { claimWritesOf } from './plan/volumes/claim-writes.ts';
import { createSetEvents } from './status/set-events.ts';
import { writeStatus } from './status/write-status.ts';
import type { SyncContext } from './sync-context.ts';

interface Work {
  readonly decided: Plan;
  readonly edits: readonly ClaimEdit[];
  readonly budgetError: unknown;
  readonly report: BudgetReport | undefined;
}

interface Outcome {
  readonly status: AnySetStatus;
  readonly error: unknown;
  /** When the status is to be written, if it has to wait. */
  readonly statusDueMs?: number;
}

/** Applies the plan and writes the status, also after an error (SS-302, SS-553). */
export async function carryOut(
  observed: AnySet,
  work: Work,
  context: SyncContext,
): Promise<Outcome> {
  const { decided, edits, budgetError } = work;
  const { client, writes, recorder, clock, caches, hooks, lostPods } = context;
  const set = await withRecord(observed, work, context);
  const events = createSetEvents(recorder, set);
  if (startsRecreation(set, decided.status)) events.recreateStarted();
  const cachedPod = (name: string) => caches.pods.get({ namespace: namespaceOf(set), name });
  const claimWrites = claimWritesOf(set, edits);
  const apply = { client, set, writes, events, clock, cachedPod, hooks, lostPods, claimWrites };
  const { updateDeletions, editedClaims, ...applied } = await applyPlan(decided, {
    ...apply,
    runInPod: context.kind.runInPod,
  });
  const ofActions = applied.error ?? budgetError;
  const error = decided.refusal === undefined ? ofActions : new Error(decided.refusal);
  // A StatefulSet reports failed actions by their events alone, as upstream does.
  const failure = context.failures.note(set, set.kind === 'OrdinalSet' ? ofActions : undefined);
  const status = {
    ...statusAfter(set, { ...work, updateDeletions, failure }, context),
    ...(edits.length > 0 && { claimEdits: claimEditRecord(editsAfter(edits, editedClaims)) }),
  };
  for (const condition of newFailures(observed, status)) events.failed(condition);
  const isSettled = decided.stages.length === 0 && decided.waits.length === 0;
  const statusDueMs = statusDelayMs(set, { status, isSettled }, context);
  if (statusDueMs > 0) return { status, error, statusDueMs };
  try {
    await saveStatus(set, status, context);
    if (isSettled) context.statusPace.settled(keyOf(set));
    return { status, error };
  } catch (statusError) {
    return { status, error: error ?? statusError };
  }
}

function statusAfter(
  set: AnySet,
  done: Work & { readonly updateDeletions: number; readonly failure: string | undefined },
  { options, clock }: SyncContext,
): AnySetStatus {
  const { decided, report, updateDeletions, failure } = done;
  const finished = finishStatus(set, decided.status, { ...decided, updateDeletions, options });
  return withReadiness(set, finished, { nowMs: clock.now(), failure, budgets: { report } });
}

/**
 * OS-326: writes the status records ahead of the plan, and returns the stored set. If that fails,
 * the plan is not applied.
 */
async function withRecord(set: AnySet, work: Work, context: SyncContext): Promise<AnySet> {
  const records = statusToWriteFirst(set, work.decided);
  if (!records) return set;
  const failure = findCondition(set.status?.conditions, SYNC_FAILED)?.message;
  const updateDeletions = updateDeletionsOf(work.decided.stages);
  const expected = statusAfter(set, { ...work, updateDeletions, failure }, context);
  // `Updating` reports no success, so the whole status may go ahead with the records. Unless an
  // action fails, no second write follows.
  const isUpdating = findCondition(expected.conditions, 'Progressing')?.reason === 'Updating';
  const status = isUpdating ? { ...expected, rollout: records.rollout } : records;
  const written = await saveStatus(set, status, context);
  if (!written) return set;
  const { resourceVersion } = written.metadata;
  return { ...set, metadata: { ...set.metadata, resourceVersion }, status };
}

/** How long the write of this status has to wait (SS-549, OS-330). */
function statusDelayMs(
  set: AnySet,
  { status, isSettled }: { status: AnySetStatus; isSettled: boolean },
  { clock, statusPace }: SyncContext,
): number {
  const messageDueMs = onlyMessageDiffers(set, status) ? messageDelayMs(status, clock.now()) : 0;
  if (messageDueMs > 0 || isSettled || !statusPace.mayWait(set, status)) return messageDueMs;
  return statusPace.waitMs(keyOf(set), monotonicMs(clock));
}

async function saveStatus(set: AnySet, status: AnySetStatus, context: SyncContext) {
  const { client, clock, caches, writes, statusPace } = context;
  const key = keyOf(set);
  const { resource } = caches.informers.sets;
  const cached = () => caches.sets.get(splitKey(key));
  try {
    const written = await writeStatus(set, status, { resource, client, clock, cached });
    if (!written) return undefined;
    writes.record({ key, uid: uidOf(set) }, 'sets', written);
    statusPace.written(key, monotonicMs(clock));
    return written;
  } catch (error) {
    if (isNotFoundOrConflict(error)) await noteIfGone(set, context);
    throw error;
  }
}

/**
 * Asks the API server whether the set was deleted or recreated, and if so records it as gone. Never
 * throws.
 */
async function noteIfGone(set: AnySet, { client, writes, caches }: SyncContext): Promise<void> {
  const key = keyOf(set);
  const uid = uidOf(set);
  try {
    const fresh = await client.resource(caches.informers.sets.resource).get(splitKey(key));
    if (uidOf(fresh) !== uid) writes.recordGone({ key, uid });
  } catch (error) {
    if (isNotFound(error)) writes.recordGone({ key, uid });
  }
}
