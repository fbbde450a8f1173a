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
import { isNamespaceTerminating, isNotFound } from '../../core/api/meta/status-error.ts';
import { reportedStall } from '../../core/api/ordinal/accepted-spec.ts';
import { isDividedSet, type AnySet } from '../../core/api/ordinal/any-set.ts';
import { isMemberOf, revisionOf } from '../../core/api/ordinal/pod-identity.ts';
import { recordedRollout } from '../../core/api/ordinal/restored-revisions.ts';
import { controllerRevisions, pods as podResource } from '../../core/api/resources.ts';
import { monotonicMs } from '../../core/base/clock.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { TransientError, type ReconcileResult } from '../../core/client/controller-context.ts';
import { adoptOrphans, claimDependents } from '../../core/workload/ownership.ts';
import { sortRevisions } from '../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../core/workload/plan/selector.ts';
import { acceptSpec, type Members } from './acceptance/accept-spec.ts';
import { retainClaims } from './acceptance/retain-claims.ts';
import { ADOPTION_MS, awaitsAdoption } from './adopt/await-adoption.ts';
import { carryOut } from './carry-out.ts';
import { hasLeaderHandOver } from './leader/cordoned-nodes.ts';
import { hasBudgets, keepBudgets, leaderBudgetName } from './membership/keep-budget.ts';
import { withAcceptance } from './plan/acceptance/stalled-set.ts';
import { keepsControlledObjects } from './plan/identity.ts';
import { reportOnBudgets } from './plan/membership/other-budgets.ts';
import { plan } from './plan/plan.ts';
import { isRevisionOfSet, currentRevisionOf, revisionsToTruncate } from './plan/revisions.ts';
import { withAwaitedPod } from './plan/rollout/awaited-pod.ts';
import { failedRevision } from './plan/rollout/progress.ts';
import { failurePatch, failuresAtStop } from './plan/rollout/revision-failure.ts';
import type { Snapshot } from './plan/snapshot.ts';
import { nextAvailabilityCheckMs } from './plan/status.ts';
import { dueClaimEdits, withClaimEdits } from './plan/volumes/claim-edits.ts';
import { claimWritesOf } from './plan/volumes/claim-writes.ts';
import { podsToCheckForLoss } from './plan/volumes/replacement.ts';
import { patchableRevisions } from './rollout/rewrite-revisions.ts';
import { ensureUpdateRevision, recordFailure } from './rollout/update-revision.ts';
import type { TrackedCache } from './set-caches.ts';
import { refuseSet, reportFailedSync } from './status/refuse-set.ts';
import { createSetEvents } from './status/set-events.ts';
import type { SyncContext } from './sync-context.ts';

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
    set,
    { decided, edits, budgetError, report: reportOnBudgets(snapshot) },
    context,
  );
  await recordFailure(history.wanted, failurePatch(history.wanted, status), context);
  for (const { revision, body } of failuresAtStop(snapshot))
    await recordFailure(revision, body, context);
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
    podsToCheckForLoss({ set, pods }).length > 0 || set.spec?.memberReplacement
      ? await context.lostVolumes.look({ set, pods, claim }, context)
      : undefined;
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
  const rollout = recordedRollout(set);
  const accepted = set.status?.accepted;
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
