// The steps that take a node out of the ring. Only one node leaves at a time.
import { needsAction } from 'ordinalset';
import {
  hasForeignData,
  isUp,
  otherNodes,
  queryOtherNode,
  ringEntry,
  waitUntilNormal,
  waitUntilUp,
  type PlanDraft,
} from './draft.ts';
import { addMaintenanceTasks } from './ledger.ts';
import { podName, rackOf } from './names.ts';
import { parseReplicationFactors } from './node-output.ts';
import type { ObservedRing, RingWait } from './observed-ring.ts';

const DECOMMISSION_TASK = 'leave';
/**
 * Without --force, Cassandra also checks the replication factors of its system keyspaces.
 * `tooFewNodes` checks those of the users' keyspaces instead.
 */
const DECOMMISSION = 'decommission --force';

export function decommissionTask({ ledger, reports }: Pick<ObservedRing, 'ledger' | 'reports'>) {
  return reports.get(ledger.leaving ?? '')?.tasks.get(DECOMMISSION_TASK);
}

/** Records that a node is to leave, if the other nodes can take over its data. */
export function beginDecommission(draft: PlanDraft, node: string): RingWait {
  const { describecluster } = draft.nodetoolOutput;
  if (describecluster === undefined) return queryOtherNode(draft, node, 'describecluster');
  const tooFew = tooFewNodes(draft, node, describecluster);
  if (tooFew) return tooFew;
  if (!draft.ring) return queryOtherNode(draft, node, 'status');
  const obstacle = noRoom(draft, node) ?? waitUntilNormal(draft, draft.nodes);
  if (obstacle) return obstacle;
  draft.ledger.leaving = node;
  return { reason: 'Leaving', message: `Decommissioning ${podName(draft.cassandra, node)}` };
}

function tooFewNodes(
  draft: PlanDraft,
  node: string,
  describecluster: string,
): RingWait | undefined {
  const { cassandra, desiredNodes } = draft;
  const keyspaces = parseReplicationFactors(describecluster, cassandra.spec.datacenter);
  const found = keyspaces.find(({ factor }) => factor > desiredNodes.length);
  if (!found) return undefined;
  const message =
    `${podName(cassandra, node)} cannot leave: keyspace ${found.keyspace} has replication ` +
    `factor ${found.factor}. Lower that, or raise spec.nodes`;
  return { ...needsAction('TooFewNodes', message), isStable: true };
}

function noRoom(draft: PlanDraft, node: string): RingWait | undefined {
  const { cassandra, reports } = draft;
  // The leaving node's data move to the other nodes of its rack or, if there are none, to the other
  // racks.
  const others = otherNodes(draft, node);
  const sameRack = others.filter((other) => rackOf(other) === rackOf(node));
  const receivers = sameRack.length > 0 ? sameRack : others;
  const shareBytes = (ringEntry(draft, node)?.loadBytes ?? 0) / receivers.length;
  const full = receivers.find(
    (receiver) => (reports.get(receiver)?.freeBytes ?? Infinity) < shareBytes,
  );
  if (full === undefined) return undefined;
  const message =
    `${podName(cassandra, node)} cannot leave: ${podName(cassandra, full)} has no room for ` +
    `${Math.ceil(shareBytes / 2 ** 20)} MiB of its data. Raise spec.storage`;
  return { ...needsAction('NoRoom', message), isStable: true };
}

/** Continues the current decommission, or cancels it if the spec includes the node again. */
export function continueDecommission(draft: PlanDraft): RingWait | undefined {
  const node = draft.ledger.leaving;
  if (node === undefined) return undefined;
  return draft.desiredNodes.includes(node) ? cancel(draft, node) : decommission(draft, node);
}

function decommission(draft: PlanDraft, node: string): RingWait {
  const { state, error } = decommissionTask(draft) ?? {};
  const failure = error ? `; the last attempt failed: ${error}` : '';
  const message = `Decommissioning ${podName(draft.cassandra, node)}${failure}`;
  if (state === 'running') return { reason: 'Leaving', message };
  // Only the ring knows whether the node has left, whatever nodetool's exit code was.
  if (!draft.ring) return queryOtherNode(draft, node, 'status');
  if (!ringEntry(draft, node)) return removeFromLedger(draft, node);

  const down = waitUntilUp(draft);
  if (down) return down;
  draft.actions.push(
    { type: 'forget-streamed-ranges', node },
    { type: 'task', node, id: DECOMMISSION_TASK, command: DECOMMISSION },
  );
  return { reason: 'Leaving', message };
}

/**
 * Cancels a decommission by restarting the node, which makes it a normal member of the ring again.
 */
function cancel(draft: PlanDraft, node: string): RingWait {
  const { ledger } = draft;
  const message = `Restarting ${podName(draft.cassandra, node)} to cancel its decommission`;
  const staying = { reason: 'Staying', message };
  const state = decommissionTask(draft)?.state;
  if (state === 'running' || state === 'failed') {
    draft.actions.push({ type: 'restart-pod', node });
    return staying;
  }
  if (!draft.ring) return queryOtherNode(draft, node, 'status');
  const entry = ringEntry(draft, node);
  if (!entry) return removeFromLedger(draft, node);

  if (entry.state === 'UN' && isUp(draft, node)) {
    delete ledger.leaving;
    addMaintenanceTasks(ledger, [node], 'repair --full');
    addMaintenanceTasks(ledger, otherNodes(draft, node), 'cleanup');
  }
  return waitUntilUp(draft) ?? staying;
}

/** A node that is no longer wanted before it could join needs no decommission. */
export function withdrawUnjoinedNode(draft: PlanDraft): RingWait | undefined {
  const { ledger, reports, nodes, desiredNodes, ring } = draft;
  const node = nodes.find(
    (candidate) => !ledger.members[candidate]?.hostId && !desiredNodes.includes(candidate),
  );
  if (node === undefined || ledger.stage === 'new') return undefined;
  const isBootstrapping = reports.get(node)?.isWaiting === false && !hasForeignData(draft, node);
  if (isBootstrapping) return undefined;
  if (!ring) return queryOtherNode(draft, node, 'status');

  // The node may have joined the ring since the operator last observed it.
  const known = Object.values(ledger.members).map(({ hostId }) => hostId);
  const mayHaveJoined = ring.some(
    ({ hostId, state }) => !known.includes(hostId) && state.endsWith('N'),
  );
  return mayHaveJoined ? undefined : removeFromLedger(draft, node);
}

function removeFromLedger({ cassandra, ledger }: PlanDraft, node: string): RingWait {
  delete ledger.members[node];
  delete ledger.leaving;
  ledger.chores = ledger.chores.filter((chore) => chore.node !== node);
  ledger.gone = node;
  return { reason: 'Leaving', message: `${podName(cassandra, node)} is no longer in the ring` };
}

/**
 * Deletes the PVC of a node that has left the ring. Its data would keep a later node of the same
 * name from joining.
 */
export function deleteVolumeOfLeftNode(draft: PlanDraft): RingWait | undefined {
  const { cassandra, ledger, claims, pods } = draft;
  const node = ledger.gone;
  if (node === undefined) return undefined;
  if (claims.has(node)) draft.actions.push({ type: 'delete-claim', node });
  else if (!pods.has(node)) delete ledger.gone;
  const message = `Deleting the pod and the PVC of ${podName(cassandra, node)}, which has left`;
  return { reason: 'Leaving', message };
}
