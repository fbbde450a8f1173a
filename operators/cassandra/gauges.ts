// The metrics of a Cassandra, from what a reconciliation has observed anyway.
import { cronTimes, databaseGauges, type Condition, type JobTimes } from 'ordinalset';
import { isUp, newPlanDraft, waitUntilUp, type PlanDraft } from './draft.ts';
import { podName } from './names.ts';
import type { ReconcileOutcome } from './status.ts';

export function gaugesOf(
  { facts, plan, certificates }: ReconcileOutcome,
  conditions: readonly Condition[],
) {
  const draft = facts && plan && newPlanDraft(facts, plan.ledger);
  return databaseGauges({
    conditions,
    members: draft?.nodes.map((node) => ({
      name: podName(draft.cassandra, node),
      state:
        waitUntilUp(draft, [node])?.reason ??
        (draft.ledger.leaving === node ? 'Leaving' : 'Normal'),
      isUp: isUp(draft, node),
    })),
    snapshot: { lastMs: draft?.ledger.lastSnapshotMs },
    repair: draft && repairTimes(draft),
    certificateExpiresMs: certificates?.expiresMs,
    certificates: certificates?.served,
  });
}

function repairTimes({ cassandra, ledger, nodes }: PlanDraft): JobTimes {
  const { repairSchedule } = cassandra.spec;
  const lastMs = ledger.lastRepairTime ? Date.parse(ledger.lastRepairTime) : undefined;
  if (repairSchedule === '' || nodes.length < 2) return { lastMs };
  const sinceMs = lastMs ?? Date.parse(cassandra.metadata.creationTimestamp ?? '');
  return { lastMs, dueMs: cronTimes(repairSchedule).next(sinceMs) };
}
