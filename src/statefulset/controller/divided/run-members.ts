// The home cluster's reconciliation of a set's members in all clusters.
import { isFileSystemResizePending } from '../../../core/api/core/volume/claim-size.ts';
import type { ControllerRevision, Pod } from '../../../core/api/generated/types.ts';
import {
  controllerOf,
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
} from '../../../core/api/meta/object.ts';
import { isConflict } from '../../../core/api/meta/status-error.ts';
import {
  type ClusterAssignment,
  isDividedSet,
  ordinalSets,
} from '../../../core/api/ordinal/any-set.ts';
import { isProtectedFromPruning } from '../../../core/api/ordinal/claim-marks.ts';
import {
  clusterShareOf,
  isFenced,
  PLACEMENT_GATE,
} from '../../../core/api/ordinal/cluster-assignment.ts';
import { controllerRevisions, pods } from '../../../core/api/resources.ts';
import { monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import { adoptOrphans } from '../../../core/workload/ownership.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import { WriteLog } from '../../../core/workload/write-log.ts';
import { applyPlan } from '../apply-plan.ts';
import { keepBudgets, leaderBudgetName } from '../membership/keep-budget.ts';
import { membersIn } from '../plan/divided/observation.ts';
import { claimsAsOwnedBySet, type MembersPlan, planMembers } from '../plan/divided/plan-members.ts';
import { isRevisionOfSet } from '../plan/revisions.ts';
import { finishStatus, statusToWriteFirst } from '../plan/status.ts';
import { patchableRevisions } from '../rollout/rewrite-revisions.ts';
import { createSetEvents } from '../status/set-events.ts';
import { resolveRevisions, truncateRevisionHistory } from '../sync-set.ts';
import { deleteStrayPods } from './copies.ts';
import { copyDependencies } from './copy-dependencies.ts';
import { reportStatus, type DividedSync } from './multi-cluster-sync.ts';

/** Plans and applies the changes to the members. `troubles` has the errors so far, by cluster. */
export async function reconcileMembers(
  sync: DividedSync,
  division: ClusterAssignment,
  troubles: Map<string, string>,
) {
  const { observation, engine, memory } = sync;
  const { set, nowMs } = observation;
  const { client, clock, options, caches } = engine;
  const { revisions, ...history } = await resolveRevisions(set, await ownRevisions(sync), engine);
  const placement = { observation, division, agreed: memory.agreed };
  const members = [...observation.seen.keys()].flatMap((context) =>
    membersIn(observation, context),
  );
  memory.claims = claimsAsOwnedBySet(placement);
  const planned = planMembers(placement, {
    set,
    revisions,
    heldGrowth: memory.claims.filter(isFileSystemResizePending),
    unmarkedClaims: memory.claims.filter((claim) => !isProtectedFromPruning(claim)),
    group: caches.group(set),
    endingForMs: memory.endingPods.look(keyOf(set), members, monotonicMs(clock)),
    ...memory.lastLeaders.look(set, members, clock),
    nowMs,
    options,
  });
  const plan = (await engine.definition?.restrict(set, planned.plan)) ?? planned.plan;
  const decided = { ...planned, plan };
  engine.onPlan(decided.snapshot, decided.plan);
  // OS-326: store the record first. The status write triggers the next sync, which carries out the
  // plan.
  const record = statusToWriteFirst(set, decided.plan);
  if (record) return await reportStatus(sync, record, troubles);
  const prepare = async (context: string) => {
    try {
      await prepareCluster(sync, { context, division, decided });
      return true;
    } catch (error) {
      const isRace = isConflict(error) || error instanceof TransientError;
      if (!isRace) troubles.set(context, errorMessage(error));
      return false;
    }
  };
  const prepared = await Promise.all([...observation.seen.keys()].map(prepare));
  const { updateDeletions, error } = await carryOut(sync, decided, prepared.every(Boolean));
  const { status } = decided.plan;
  const finished = finishStatus(set, status, { updateDeletions, options });
  await reportStatus(sync, { ...finished, division }, troubles);
  await truncateRevisionHistory(set, { ...history, pods: members }, { client });
  if (error !== undefined && !(error instanceof TransientError)) throw error;
}

async function ownRevisions({ observation: { set }, engine: { client, caches } }: DividedSync) {
  const selector = parsedSelector(set.spec?.selector);
  const isOwn = (revision: ControllerRevision) =>
    selector && isRevisionOfSet(set, selector, revision);
  await patchableRevisions(set, caches.revisions(set).filter(isOwn), client);
  const { items } = await client
    .resource(controllerRevisions)
    .list({ namespace: namespaceOf(set) });
  const own = items.filter(isOwn);
  const ownership = { client, owner: set, ownerResource: ordinalSets };
  return await adoptOrphans(own, { ...ownership, resource: controllerRevisions });
}

/** Writes one cluster's PDB and its pods' dependencies, before the plan is applied. */
async function prepareCluster(
  sync: DividedSync,
  {
    context,
    division,
    decided,
  }: { context: string; division: ClusterAssignment; decided: MembersPlan },
): Promise<void> {
  const { observation, engine, memory } = sync;
  const { set: copy, budget, budgets } = observation.seen.get(context) ?? {};
  if (!copy || !isDividedSet(copy) || isTerminating(copy) || !clusterShareOf(division, context))
    return;
  await deleteStrayPods(sync, division, context);
  if (isFenced(division, context)) return;
  const client = memory.clientOf(context);
  const members = membersIn(observation, context);
  const orphans = members.filter((pod) => !controllerOf(pod) && !isTerminating(pod));
  await adoptOrphans(orphans, { client, owner: copy, ownerResource: ordinalSets, resource: pods });
  if (decided.floors.has(context)) {
    const owner = { ...observation.set, metadata: copy.metadata };
    const events = createSetEvents(engine.recorder, observation.set);
    // The leader may still have the PDB from before the set was divided.
    const ofLeader = budgets?.find((candidate) => nameOf(candidate) === leaderBudgetName(copy));
    const tools = { client, pods: members, ofMembers: budget, ofLeader, events, onWritten() {} };
    const minAvailable = decided.floors.get(context);
    const error = await keepBudgets(
      owner,
      minAvailable === undefined ? {} : { minAvailable },
      tools,
    );
    if (error !== undefined) throw error;
  }
  await copyDependencies(sync, { context, copy, revisions: decided.snapshot.revisions });
}

/**
 * Applies the plan. If some cluster is not prepared (`isReady` is false), pods are only created and
 * none is taken down.
 */
async function carryOut(
  { observation, engine, memory }: DividedSync,
  decided: MembersPlan,
  isReady: boolean,
) {
  const { set } = observation;
  const { members: client, hooks, volumes } = memory;
  volumes.look(set, decided.snapshot.pods);
  try {
    for (const pod of decided.admitted)
      await client.resource(pods).update(withoutPlacementGate(pod));
  } catch (error) {
    return { updateDeletions: 0, error };
  }
  const stages = decided.plan.stages.filter(({ step }) => isReady || step === 'replicas');
  return await applyPlan(
    { ...decided.plan, stages },
    {
      client,
      set,
      hooks,
      runInPod: memory.runInPod,
      claimWrites: decided.claimWrites,
      clock: engine.clock,
      events: createSetEvents(engine.recorder, set),
      // These are stubs. Every sync reads directly from the API, so no cache needs tracking, and
      // members of a multi-cluster set have no fencing leases.
      writes: new WriteLog(),
      cachedPod: () => undefined,
      lostPods: { release: () => Promise.resolve(undefined) },
    },
  );
}

export function withoutPlacementGate(pod: Pod): Pod {
  const schedulingGates = pod.spec?.schedulingGates?.filter(({ name }) => name !== PLACEMENT_GATE);
  return { ...pod, spec: { containers: [], ...pod.spec, schedulingGates } };
}
