// A plan in progress. The steps of the planner read the facts through it, change its copy of the
// ledger and add actions. A step returns what it waits for, or undefined to let the next one run.
import { isPodReady, needsAction, partialRestoreAdvice, podProblem } from 'ordinalset';
import { isForeignHostId, type RingLedger } from './ledger.ts';
import { claimName, nodesInJoinOrder, namespaceOf, podName } from './names.ts';
import { parseRing, type RingEntry } from './node-output.ts';
import type { NodeAction, ObservedRing, RingWait } from './observed-ring.ts';

export interface PlanDraft extends ObservedRing {
  readonly actions: NodeAction[];
  /** The members of the ledger when planning began. */
  readonly nodes: readonly string[];
  readonly desiredNodes: readonly string[];
  /** Undefined until `nodetool status` has been requested. */
  readonly ring: readonly RingEntry[] | undefined;
}

export function newPlanDraft(facts: ObservedRing, ledger: RingLedger): PlanDraft {
  const { racks, nodes: count } = facts.cassandra.spec;
  const { status } = facts.nodetoolOutput;
  return {
    ...facts,
    ledger,
    actions: [],
    nodes: Object.keys(ledger.members),
    desiredNodes: nodesInJoinOrder(racks, count),
    ring: status === undefined ? undefined : parseRing(status),
  };
}

export const otherNodes = ({ nodes }: PlanDraft, node: string) =>
  nodes.filter((other) => other !== node);

/** Nodes are identified by host ID, because their addresses change. */
export const ringEntry = ({ ring, ledger }: PlanDraft, node: string) =>
  ring?.find(({ hostId }) => hostId === ledger.members[node]?.hostId);

export function hasForeignData({ ledger, reports }: PlanDraft, node: string): boolean {
  const member = ledger.members[node];
  return member !== undefined && isForeignHostId(member, reports.get(node)?.hostId);
}

export function isUp(draft: PlanDraft, node: string): boolean {
  const hasJoined = draft.ledger.members[node]?.hostId !== undefined;
  return hasJoined && isPodReady(draft.pods.get(node)) && !hasForeignData(draft, node);
}

/** Waits for the first of these nodes that is not up. */
export function waitUntilUp(draft: PlanDraft, nodes = draft.nodes): RingWait | undefined {
  const node = nodes.find((candidate) => !isUp(draft, candidate));
  if (node === undefined) return undefined;
  if (hasForeignData(draft, node)) return foreignVolumeWait(draft, node);

  const pod = podName(draft.cassandra, node);
  const trouble = podProblem(draft.pods.get(node));
  const { hostId, isEmpty } = draft.ledger.members[node] ?? {};
  if (trouble) return { reason: 'NodeFails', message: `${pod} ${trouble}`, needsHelp: true };
  if (isEmpty) return { reason: 'Replacing', message: `${pod} is replacing the node ${hostId}` };
  if (!hostId) return { reason: 'Joining', message: `${pod} is starting and joining the ring` };
  return { reason: 'NodeDown', message: `${pod} is not ready` };
}

/** Waits for the first of these nodes that the ring does not see as up and normal. */
export function waitUntilNormal(draft: PlanDraft, nodes: readonly string[]): RingWait | undefined {
  const node = nodes.find((candidate) => ringEntry(draft, candidate)?.state !== 'UN');
  if (node === undefined) return undefined;
  const state = ringEntry(draft, node)?.state ?? 'missing';
  const message = `${podName(draft.cassandra, node)} is ${state} in nodetool status`;
  return { reason: 'NodeDown', message };
}

/**
 * Requests a nodetool query on a node other than `about`, which may be down or have an outdated
 * view.
 */
export function queryOtherNode(
  draft: PlanDraft,
  about: string,
  query: keyof ObservedRing['nodetoolOutput'],
): RingWait {
  const peers = otherNodes(draft, about);
  const node = peers.find((peer) => isUp(draft, peer));
  const message = `${podName(draft.cassandra, about)} needs another node that is up`;
  const noPeer = { reason: 'NoPeer', message };
  return node ? { ...noPeer, needs: { node, query } } : (waitUntilUp(draft, peers) ?? noPeer);
}

export function foreignVolumeWait({ cassandra, pods, claims }: PlanDraft, node: string): RingWait {
  const claim = claimName(cassandra, node);
  const pod = podName(cassandra, node);
  const objects = pods.has(node) ? `pvc/${claim} pod/${pod}` : `pvc/${claim}`;
  return needsAction(
    'ForeignVolume',
    `${pod} cannot use PVC ${claim}, which is left over from another cluster or another node. ` +
      partialRestoreAdvice(cassandra, [claims.get(node)]) +
      'To go on without its data, save what you need, then delete the volume: ' +
      `\`kubectl delete -n ${namespaceOf(cassandra)} ${objects}\``,
  );
}
