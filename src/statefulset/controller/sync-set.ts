// One sync of one set, in the order of SS-301.
import type { ControllerRevision, Pod } from '../../core/api/generated/types.ts';
import type { Selector } from '../../core/api/meta/labels.ts';
import {
  keyOf,
  nameOf,
  namespacedName,
  namespaceOf,
  splitKey,
  uidOf,
} from '../../core/api/meta/object.ts';
import {
  isNamespaceTerminating,
  isNotFound,
  isNotFoundOrConflict,
} from '../../core/api/meta/status-error.ts';
import { reportedStall } from '../../core/api/ordinal/accepted-spec.ts';
import { isDividedSet, type AnySet, type AnySetStatus } from '../../core/api/ordinal/any-set.ts';
import { controllerRevisions, pods as podResource } from '../../core/api/resources.ts';
import { monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Client } from '../../core/client/client.ts';
import {
  TransientError,
  type EventRecorder,
  type ReconcileResult,
} from '../../core/client/controller-context.ts';
import { adoptOrphans, claimDependents } from '../../core/workload/ownership.ts';
import { sortRevisions } from '../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../core/workload/plan/selector.ts';
import type { WriteLog } from '../../core/workload/write-log.ts';
import { acceptSpec, type Members } from './acceptance/accept-spec.ts';
import { retainClaims } from './acceptance/retain-claims.ts';
import { ADOPTION_MS, awaitsAdoption } from './adopt/await-adoption.ts';
import { applyPlan } from './apply-plan.ts';
import type { DefinitionCheck } from './definition-check.ts';
import type { LostPods } from './fencing/lost-pods.ts';
import { hasLeaderHandOver, type CordonedNodes } from './leader/cordoned-nodes.ts';
import type { LeaderTracker } from './leader/last-leaders.ts';
import type { TerminationTimes } from './membership/termination-times.ts';
import type { HookRunner } from './membership/hook-runner.ts';
import { hasBudgets, keepBudgets, leaderBudgetName } from './membership/keep-budget.ts';
import { withAcceptance } from './plan/acceptance/stalled-set.ts';
import { isMemberOf, keepsControlledObjects, revisionOf } from './plan/identity.ts';
import { reportOnBudgets, type BudgetReport } from './plan/membership/other-budgets.ts';
import { plan } from './plan/plan.ts';
import {
  isRevisionOfSet,
  currentRevisionOf,
  revisionsToTruncate,
  type decideUpdateRevision,
} from './plan/revisions.ts';
import { messageDelayMs, withAwaitedPod } from './plan/rollout/awaited-pod.ts';
import { withReadiness } from './plan/rollout/conditions.ts';
import { failedRevision, newFailures } from './plan/rollout/progress.ts';
import { startsRecreation } from './plan/rollout/recreate.ts';
import type { EngineOptions, Plan, Snapshot } from './plan/snapshot.ts';
import {
  finishStatus,
  nextAvailabilityCheckMs,
  onlyMessageDiffers,
  statusToWriteFirst,
} from './plan/status.ts';
import {
  claimEditRecord,
  dueClaimEdits,
  editsAfter,
  withClaimEdits,
  type ClaimEdit,
} from './plan/volumes/claim-edits.ts';
import { claimWritesOf } from './plan/volumes/claim-writes.ts';
import { patchableRevisions } from './rollout/rewrite-revisions.ts';
import { ensureUpdateRevision, recordFailure } from './rollout/update-revision.ts';
import type { SetCaches, TrackedCache } from './set-caches.ts';
import type { SetKind } from './set-kind.ts';
import { refuseSet, reportFailedSync } from './status/refuse-set.ts';
import { createSetEvents } from './status/set-events.ts';
import type { StatusThrottle } from './status/status-throttle.ts';
import type { SyncFailures } from './status/sync-failures.ts';
import { writeStatus } from './status/write-status.ts';
import type { UnlabelledDependents } from './unlabelled-dependents.ts';
import type { ClaimNameConflicts } from './volumes/claim-names.ts';
import type { LostVolumes } from './volumes/lost-volumes.ts';
import type { VolumeWatcher } from './volumes/volume-watcher.ts';
import { recordedRollout } from '../../core/api/ordinal/restored-revisions.ts';

export interface SyncContext {
  readonly kind: SetKind;
  readonly client: Client;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
  readonly hooks: Pick<HookRunner, 'run'>;
  readonly lostPods: Pick<LostPods, 'release'>;
  readonly volumes: Pick<VolumeWatcher, 'look'>;
  readonly nodes: Pick<CordonedNodes, 'look'>;
  readonly claimNames: Pick<ClaimNameConflicts, 'fault'>;
  readonly caches: SetCaches;
  readonly unlabelled: Pick<UnlabelledDependents, 'restore'> | undefined;
  readonly definition: Pick<DefinitionCheck, 'restrict'> | undefined;
  readonly writes: WriteLog<TrackedCache>;
  readonly statusPace: StatusThrottle;
  readonly failures: SyncFailures;
  readonly endingPods: TerminationTimes;
  readonly lastLeaders: LeaderTracker;
  readonly lostVolumes: LostVolumes;
  readonly options: EngineOptions;
  readonly decide: typeof decideUpdateRevision;
  /** Called for every sync that is skipped because of an old cache (SS-801). */
  readonly onStale: (cache: TrackedCache) => void;
  /** Called when the set of a key is gone, so that its state is dropped (SS-802). */
  readonly onGone: (key: string) => void;
  /** Hands a multi-cluster set to its separate workers. */
  readonly onDivided: (set: AnySet) => Promise<void>;
  /** Called for every decision, before it is carried out. */
  readonly onPlan: (snapshot: Snapshot, plan: Plan) => void;
}

/** How soon a stalled set is judged again, because no event announces that its cause has passed. */
const STALLED_MS = { InvalidSpec: 30_000, UpdateRefused: 10_000, UpdateDelayed: 2000 };

/** How soon a refused edit of a PVC is sent again, because a quota may have been raised. */
const CLAIM_EDIT_RETRY_MS = 30_000;

/** Reconciles the set of `key`. Throws to be called again with back-off. */
export async function syncSet(key: string, context: SyncContext): Promise<ReconcileResult | void> {
  const { caches, writes } = context;
  requireOwnWrites(key, caches.versions(), context);
  const set = caches.sets.get(splitKey(key));
  if (!set) {
    context.onGone(key);
    return;
  }
  // Skip a set that is deleted but still cached, because its new pods would be garbage-collected at
  // once. The cache's delete event requeues the key.
  if (writes.isGone({ key, uid: uidOf(set) })) return;
  if (await awaitsAdoption(set, context)) return { requeueAfterMs: ADOPTION_MS };
  if (isDividedSet(set)) {
    await context.onDivided(set);
    if (!refusedDivision(set)) return;
  }
  const { set: accepted, stall } = await acceptSpec(set, localMembers(set, context), context);
  if (stall) await retainClaims(accepted ?? set, context);
  const retryMs = stall && set.kind === 'OrdinalSet' ? STALLED_MS[stall.reason] : Infinity;
  if (!accepted && !isDividedSet(set)) await refuseSet(set, stall, context);
  const dueMs =
    accepted && !isDividedSet(accepted) ? await syncAccepted(accepted, context) : Infinity;
  const requeueAfterMs = Math.min(retryMs, dueMs);
  return requeueAfterMs === Infinity ? undefined : { requeueAfterMs };
}

/**
 * The fault of an edit that was to divide the set. Until that is corrected, all members are still
 * in this cluster, and are repaired here.
 */
const refusedDivision = (set: AnySet) => (set.status?.division ? undefined : reportedStall(set));

function localMembers(set: AnySet, { caches, client }: SyncContext): Members {
  const refusal = isDividedSet(set) ? refusedDivision(set) : undefined;
  return {
    pods: () => caches.candidatePods(set).filter((pod) => isMemberOf(set, pod)),
    claim: (name) => caches.claims.get({ namespace: namespaceOf(set), name }),
    placeOf: () => ({ name: '', client }),
    ...(refusal && { fault: refusal.message }),
  };
}

/** SS-801: throws if these versions of the caches lack a write that was made for the set. */
function requireOwnWrites(
  key: string,
  versions: Readonly<Record<TrackedCache, string>>,
  { options, writes, onStale }: SyncContext,
): void {
  const { waitsForOwnWrites = true } = options;
  const stale = waitsForOwnWrites ? writes.staleCache(key, versions) : undefined;
  if (!stale) return;
  onStale(stale);
  throw new TransientError(`the cache of ${stale} is older than the last write for ${key}`);
}

/** Returns the milliseconds after which the set must be synced again without an event. */
async function syncAccepted(set: AnySet, context: SyncContext): Promise<number> {
  const { client, caches, writes, clock, logger } = context;
  const selector = parsedSelector(set.spec?.selector);
  if (!selector) {
    logger.error('cannot parse the selector of the set', { set: keyOf(set) }); // SS-839: no retry
    return Infinity;
  }
  let observed: Awaited<ReturnType<typeof observe>>;
  try {
    observed = await observe(set, selector, context);
  } catch (error) {
    const failure = context.failures.note(set, error);
    // Ignore an error from reporting the failure, because the original error is more useful.
    if (failure !== undefined) await reportFailedSync(set, failure, context).catch(() => {});
    throw error;
  }
  const { snapshot, history, podsVersion } = observed;
  // Check again, with the cache version at which the pods were read. A hook may have finished and
  // annotated its pod since then, which makes this snapshot stale.
  requireOwnWrites(keyOf(set), { ...caches.versions(), pods: podsVersion }, context);
  const { pods, budget } = snapshot;
  const accepted = withAcceptance(snapshot, withAwaitedPod(snapshot, plan(snapshot)));
  const edits = dueClaimEdits(snapshot, accepted);
  const planned = withClaimEdits(accepted, edits);
  const decided = context.definition ? await context.definition.restrict(set, planned) : planned;
  context.onPlan(snapshot, decided);
  const budgetError = await keepBudgets(set, decided, {
    client,
    pods,
    ofMembers: budget,
    ofLeader: caches.informers.budgets?.lister.get({
      namespace: namespaceOf(set),
      name: leaderBudgetName(set),
    }),
    events: createSetEvents(context.recorder, set),
    onWritten: (cache, written) =>
      writes.record({ key: keyOf(set), uid: uidOf(set) }, cache, written),
  });
  const { status, error, statusDueMs } = await carryOut(
    await withRecord(set, decided, context),
    { decided, edits, budgetError, report: reportOnBudgets(snapshot) },
    context,
  );
  await recordFailure(history.wanted, status, context);
  await truncateRevisionHistory(set, { ...history, pods }, context);
  if (error !== undefined) throw namespaceIsGoing(error) ? transient(error) : error;
  const checkMs = nextAvailabilityCheckMs(set, { status, pods, nowMs: clock.now() });
  const deadlineMs = (decided.dueAtMs ?? Infinity) - clock.now();
  const retryMs = claimWritesOf(set, edits).length > 0 ? CLAIM_EDIT_RETRY_MS : Infinity;
  return Math.min(checkMs ?? Infinity, statusDueMs ?? Infinity, deadlineMs, retryMs);
}

/** Adopts or releases the set's pods and revisions, and reads everything else that a plan needs. */
async function observe(set: AnySet, selector: Selector, context: SyncContext) {
  const { client, caches, writes, clock, options, decide } = context;
  const isCordoned = hasLeaderHandOver(set) ? await context.nodes.look() : undefined;
  if (context.unlabelled) await context.unlabelled.restore(set);
  const nowMs = clock.now();
  const ownership = { client, owner: set, ownerResource: caches.informers.sets.resource };

  const cached = caches
    .revisions(set)
    .filter((revision) => isRevisionOfSet(set, selector, revision));
  const listed = await patchableRevisions(set, cached, client);
  const adopted = await adoptOrphans(listed, { ...ownership, resource: controllerRevisions });
  let podsVersion = caches.versions().pods;
  const pods = await claimDependents(caches.candidatePods(set), {
    ...ownership,
    resource: podResource,
    selector,
    accepts: (pod) => isMemberOf(set, pod),
    keepsItsOwn: keepsControlledObjects(set),
    onAdopted(pod) {
      writes.record({ key: keyOf(set), uid: uidOf(set) }, 'pods', pod);
      const { resourceVersion = '' } = pod.metadata;
      if (Number(resourceVersion) > Number(podsVersion)) podsVersion = resourceVersion;
    },
  });
  context.volumes.look(set, pods);
  const { revisions, ...history } = await resolveRevisions(set, adopted, { client, decide });
  const claim = (name: string) => caches.claims.get({ namespace: namespaceOf(set), name });
  const lostForMs =
    set.spec?.memberReplacement && (await context.lostVolumes.look({ set, pods, claim }, context));
  const claimsVersion = caches.versions().claims;
  const budgets = caches.informers.budgets?.lister;
  const budget = budgets?.get(splitKey(keyOf(set)));
  const snapshot: Snapshot = {
    set,
    revisions,
    pods,
    claim,
    claimsVersion,
    namedClaims: caches.namedClaims(set),
    copies: caches.copies(set),
    heldGrowth: caches.heldGrowth(set),
    unmarkedClaims: caches.unmarkedClaims(set),
    isCordoned,
    lostForMs,
    budgets: hasBudgets(set) ? budgets?.list(namespaceOf(set)) : undefined,
    group: caches.group(set),
    endingForMs: context.endingPods.look(keyOf(set), pods, monotonicMs(clock)),
    ...context.lastLeaders.look(set, pods, clock),
    nowMs,
    options,
    ...(budget ? { budget } : {}),
  };
  return { snapshot, history, podsVersion };
}

/**
 * Resolves the revisions for the snapshot and for `truncate`. `own` has all of the set's revisions.
 */
export async function resolveRevisions(
  set: AnySet,
  own: readonly ControllerRevision[],
  context: Pick<SyncContext, 'client' | 'decide'>,
) {
  const sorted = sortRevisions(own);
  const update = await ensureUpdateRevision(set, sorted, context);
  const current = currentRevisionOf(set, update.sorted, update.revision);
  const failed = failedRevision(set, nameOf(update.revision));
  const revisions = {
    current,
    update: failed === undefined ? update.revision : current,
    collisionCount: update.collisionCount,
    known: update.sorted,
    failed,
  };
  return { revisions, sorted, live: [current, update.revision], wanted: update.revision };
}

/** True if every error is a rejection because the namespace is being deleted. */
function namespaceIsGoing(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.every(namespaceIsGoing);
  const { cause } = error as { cause?: unknown };
  return isNamespaceTerminating(error) || (cause !== undefined && namespaceIsGoing(cause));
}

const transient = (cause: unknown) => new TransientError(errorMessage(cause), { cause });

/**
 * OS-326: writes the status records ahead of the plan, and returns the stored set. If that fails,
 * the plan is not applied.
 */
async function withRecord(set: AnySet, decided: Plan, context: SyncContext): Promise<AnySet> {
  const status = statusToWriteFirst(set, decided);
  const written = status && (await saveStatus(set, status, context));
  if (!written) return set;
  const { resourceVersion } = written.metadata;
  return { ...set, metadata: { ...set.metadata, resourceVersion }, status };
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
 * Applies the plan and writes the status, also after an error (SS-302, SS-553). If the write is
 * rate-limited, returns when it is due.
 */
async function carryOut(
  set: AnySet,
  {
    decided,
    edits,
    budgetError,
    report,
  }: {
    decided: Plan;
    edits: readonly ClaimEdit[];
    budgetError: unknown;
    report: BudgetReport | undefined;
  },
  context: SyncContext,
) {
  const { client, writes, recorder, options, clock, caches, statusPace } = context;
  const events = createSetEvents(recorder, set);
  if (startsRecreation(set, decided.status)) events.recreateStarted();
  const namespace = namespaceOf(set);
  const cachedPod = (name: string) => caches.pods.get({ namespace, name });
  const { hooks, lostPods } = context;
  const apply = { client, set, writes, events, clock, cachedPod, hooks, lostPods };
  const applied = await applyPlan(decided, { ...apply, claimWrites: claimWritesOf(set, edits) });
  const { updateDeletions } = applied;
  const ofActions = applied.error ?? budgetError;
  const error = decided.refusal === undefined ? ofActions : new Error(decided.refusal);
  // A StatefulSet reports failed actions by their events alone, as upstream does.
  const lasting = context.failures.note(set, set.kind === 'OrdinalSet' ? ofActions : undefined);
  const claimEdits = claimEditRecord(editsAfter(edits, applied.editedClaims));
  const edited = edits.length > 0 ? { ...decided.status, claimEdits } : decided.status;
  const finished = finishStatus(set, edited, { ...decided, updateDeletions, options });
  const status = withReadiness(set, finished, {
    nowMs: clock.now(),
    failure: lasting,
    budgets: { report },
  });
  for (const failure of newFailures(set, status)) events.failed(failure);
  const key = keyOf(set);
  const messageDueMs = onlyMessageDiffers(set, status) ? messageDelayMs(status, clock.now()) : 0;
  if (messageDueMs > 0) return { status, error, statusDueMs: messageDueMs };
  const isSettled = decided.stages.length === 0 && decided.waits.length === 0;
  if (!isSettled && statusPace.mayWait(set, status)) {
    const statusDueMs = statusPace.waitMs(key, monotonicMs(clock));
    if (statusDueMs > 0) return { status, error, statusDueMs };
  }
  try {
    await saveStatus(set, status, context);
    return { status, error };
  } catch (statusError) {
    return { status, error: error ?? statusError };
  }
}

/**
 * Asks the API server whether the set was deleted or recreated, and if so records it as gone. Never
 * throws.
 */
async function noteIfGone(set: AnySet, { client, writes, caches }: SyncContext): Promise<void> {
  const [key, uid] = [keyOf(set), uidOf(set)];
  try {
    const fresh = await client.resource(caches.informers.sets.resource).get(splitKey(key));
    if (uidOf(fresh) !== uid) writes.recordGone({ key, uid });
  } catch (error) {
    if (isNotFound(error)) writes.recordGone({ key, uid });
  }
}

/** SS-531 … SS-533: deletes the oldest revisions that no pod has, beyond the limit. */
export async function truncateRevisionHistory(
  set: AnySet,
  history: {
    sorted: readonly ControllerRevision[];
    pods: readonly Pod[];
    live: readonly ControllerRevision[];
  },
  { client }: Pick<SyncContext, 'client'>,
): Promise<void> {
  const [rollout, accepted] = [recordedRollout(set), set.status?.accepted];
  const recorded = [rollout, accepted, ...(rollout?.previous ?? [])];
  const ofLostPods = recorded.flatMap((record) => record?.revision ?? []);
  const current = new Set([...history.live.map(nameOf), ...ofLostPods]);
  // Skip scanning the pods if no revision would be deleted even without them. Pods can only add to
  // the revisions that must be kept.
  if (revisionsToTruncate(set, history.sorted, current).length === 0) return;
  const live = new Set([...current, ...history.pods.map(revisionOf)]);
  for (const revision of revisionsToTruncate(set, history.sorted, live)) {
    const name = namespacedName(revision);
    try {
      await client.resource(controllerRevisions).delete(name);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }
}
