// Plans one sync of a set (SS-301). The same snapshot always gives the same plan, which
// apply-plan.ts carries out. This folder has the steps of both kinds, and its subfolders have the
// features that the steps call. outlook.ts answers questions about one member.
import { createMissing } from './create-missing.ts';
import { findMembers, type FoundMembers } from './find-members.ts';
import { assertKeepsData } from './invariants.ts';
import { withExtraMembers, withOrdinalSetRecords, withOrdinalSetSteps } from './ordinalset.ts';
import { removeCondemned } from './remove-condemned.ts';
import { planRecreate, recreateProgress } from './rollout/recreate.ts';
import type { Plan, Snapshot } from './snapshot.ts';
import { countStatus } from './status.ts';
import { planStopOrStart } from './stop/stop-or-start.ts';
import { updateOutdated } from './update-outdated.ts';
import { hasUpdateBudget, maxUnavailableOf } from './update.ts';
import { withoutAbandonedMigration } from './volumes/abandoned-migration.ts';
import { completionWait } from './waits/update-waits.ts';
import { waitForSelf, setWaitKey } from './waits/waits.ts';

/** The algorithm. With the policy OrderedReady, a step waits until the previous one is finished. */
function planSet(snapshot: Snapshot): Plan {
  const found = findMembers(snapshot);
  const exception = planDeletedSet(snapshot, found) ?? planRecreate(snapshot, found);
  if (exception) return exception;

  const creation = createMissing(snapshot, found); // from the lowest ordinal up
  const removal = removeCondemned(snapshot, found, creation); // from the highest ordinal down
  const update = updateOutdated(snapshot, found, removal); // from the highest ordinal down
  const status = countStatus(snapshot, found);

  const steps = {
    stages: [...creation.stages, ...removal.stages, ...update.stages],
    waits: [...creation.waits, ...removal.waits, ...update.waits],
  };
  const decided =
    snapshot.set.kind === 'OrdinalSet'
      ? withOrdinalSetSteps(snapshot, found, { steps, creation, status })
      : { ...steps, status: recreateProgress(snapshot, status) };
  return report(snapshot, found, decided);
}

/** The set as the steps see it, which may have more members and fewer wishes than its spec. */
export const runningSnapshot = (observed: Snapshot) =>
  withExtraMembers(withoutAbandonedMigration(observed));

function planRunningSet(observed: Snapshot): Plan {
  const snapshot = runningSnapshot(observed);
  return withOrdinalSetRecords(snapshot, planSet(snapshot));
}

/** The plan of one sync: ordered actions, the status, and a reason for everything that waits. */
export function plan(observed: Snapshot): Plan {
  const decided = planStopOrStart(observed) ?? planRunningSet(observed);
  assertKeepsData(observed, decided);
  return decided;
}

/** SS-606: a set that is being deleted only keeps its status up to date. */
function planDeletedSet(snapshot: Snapshot, found: FoundMembers): Plan | undefined {
  if (snapshot.set.metadata.deletionTimestamp === undefined) return undefined;
  const waits = [waitForSelf('SetTerminating', setWaitKey(snapshot))];
  return { stages: [], status: countStatus(snapshot, found), waits };
}

/** Drops empty stages, and adds how far the rollout is from its end. */
function report(snapshot: Snapshot, { unavailable }: FoundMembers, decided: Plan): Plan {
  const completion = completionWait(snapshot, decided.status);
  return {
    ...decided,
    stages: decided.stages.filter(({ tasks }) => tasks.length > 0),
    waits: completion ? [...decided.waits, completion] : decided.waits,
    ...(hasUpdateBudget(snapshot) && {
      budget: { maxUnavailable: maxUnavailableOf(snapshot.set), unavailable: unavailable.length },
    }),
  };
}
