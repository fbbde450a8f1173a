// Decides what the operator does next and what the Cassandra waits for. It performs no I/O.
import { findCondition, needsAction } from 'ordinalset';
import { newPlanDraft, waitUntilUp, type PlanDraft } from './draft.ts';
import { addNode, discardReplacedVolumes, startEmptyNode, ledgerWithReports } from './joining.ts';
import {
  beginDecommission,
  continueDecommission,
  deleteVolumeOfLeftNode,
  withdrawUnjoinedNode,
} from './leaving.ts';
import { runMaintenanceTasks, scheduleMaintenanceTasks } from './maintenance.ts';
import { podName } from './names.ts';
import type { ObservedRing, RingPlan, RingWait } from './observed-ring.ts';

export function plan(facts: ObservedRing): RingPlan {
  const draft = newPlanDraft(facts, ledgerWithReports(facts));
  const wait =
    invalidSet(draft) ??
    // These steps bring nodes back, so they must not wait until all nodes are up.
    discardReplacedVolumes(draft) ??
    deleteVolumeOfLeftNode(draft) ??
    withdrawUnjoinedNode(draft) ??
    startEmptyNode(draft) ??
    continueDecommission(draft) ??
    waitUntilUp(draft) ??
    secureFirstNode(draft) ??
    waitForRollout(draft) ??
    resize(draft);

  if (!wait) {
    draft.ledger.stage = 'founded';
    delete draft.ledger.isRestored;
  }
  const isStable = !wait || wait.isStable === true;
  if (draft.ledger.stage === 'founded') scheduleMaintenanceTasks(draft, isStable);
  const maintenance = runMaintenanceTasks(draft, { isStable, lastStoredId: facts.ledger.count });
  return { ledger: draft.ledger, actions: draft.actions, wait, maintenance };
}

function invalidSet({ sets }: PlanDraft): RingWait | undefined {
  const conditions = sets.flatMap(({ status }) => status?.conditions ?? []);
  const { reason, message } =
    conditions.find(
      (condition) => condition.reason === 'InvalidSpec' || condition.reason === 'UpdateRefused',
    ) ?? {};
  // The only override of a set is `spec.template` of the Cassandra.
  return reason && message
    ? needsAction(reason, message.replaceAll('spec.overrides[0]: ', ''))
    : undefined;
}

/** Runs before the second node joins, so that every replica of the roles gets the superuser. */
function secureFirstNode({ cassandra, ledger, actions, nodes }: PlanDraft): RingWait | undefined {
  const [node] = nodes;
  if (node === undefined) return undefined;
  if (ledger.stage === 'new') {
    actions.push({ type: 'create-superuser', node });
    ledger.stage = 'secured';
  } else if (ledger.stage === 'secured') {
    actions.push({ type: 'replicate-roles', node });
    ledger.stage = 'replicated';
  } else {
    return undefined;
  }
  return { reason: 'Securing', message: `Creating the superuser on ${podName(cassandra, node)}` };
}

/**
 * Waits until the OrdinalSets have updated their pods. They replace a broken pod without waiting
 * for that pod to become ready.
 */
function waitForRollout({ sets }: PlanDraft): RingWait | undefined {
  for (const { metadata, status } of sets) {
    const isObserved = status?.observedGeneration === metadata.generation;
    const progress = isObserved ? findCondition(status?.conditions, 'Progressing') : undefined;
    // A scale-down is not waited for: the pod of a removed node may never terminate if its machine
    // is lost.
    if (progress?.reason === 'Complete' || progress?.reason === 'ScalingDown') continue;
    const detail = progress ? (progress.message ?? 'updating') : 'waiting for its controller';
    return { reason: 'Updating', message: `${metadata.name}: ${detail}` };
  }
  return undefined;
}

/** Begins to add or remove one node. All nodes are up at this point. */
function resize(draft: PlanDraft): RingWait | undefined {
  const { nodes, desiredNodes } = draft;
  const missing = desiredNodes.find((node) => !nodes.includes(node));
  if (missing !== undefined) return waitForCleanup(draft) ?? addNode(draft, missing);
  const surplus = nodes.findLast((node) => !desiredNodes.includes(node));
  if (surplus !== undefined) return waitForCleanup(draft) ?? beginDecommission(draft, surplus);
  return undefined;
}

/**
 * Waits for a running `nodetool cleanup`. It discards the token ranges that its node does not own,
 * so ownership must not change meanwhile.
 */
function waitForCleanup({ cassandra, ledger, reports }: PlanDraft): RingWait | undefined {
  const running = ledger.chores.find(
    ({ id, node, command }) =>
      command === 'cleanup' && reports.get(node)?.tasks.get(id)?.state === 'running',
  );
  if (!running) return undefined;
  const message = `Waiting for nodetool cleanup on ${podName(cassandra, running.node)} to finish`;
  return { reason: 'CleaningUp', message };
}
