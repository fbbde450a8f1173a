// The steps that add a node to the ring or replace one. Only one node joins at a time.
import { isTerminating, needsAction } from 'ordinalset';
import {
  foreignVolumeWait,
  isUp,
  otherNodes,
  queryOtherNode,
  ringEntry,
  waitUntilNormal,
  waitUntilUp,
  type PlanDraft,
} from './draft.ts';
import { addMaintenanceTasks, awaitsHostId, type RingLedger } from './ledger.ts';
import { podName, purgeCommand, seedList } from './names.ts';
import type { ObservedRing, RingWait } from './observed-ring.ts';

const MAX_SEEDS = 3;

/**
 * Returns a copy of the ledger, updated from the nodes' reports: which nodes have an empty volume,
 * and which have joined.
 */
export function ledgerWithReports({
  ledger: stored,
  reports,
}: Pick<ObservedRing, 'ledger' | 'reports'>): RingLedger {
  const ledger = structuredClone(stored);
  for (const [node, member] of Object.entries(ledger.members)) {
    const { hostId, isWaiting } = reports.get(node) ?? {};
    if (isWaiting) delete member.mustBeEmpty;
    if (isWaiting && member.hostId) member.isEmpty = true;
    if (!hostId || member.discard || !awaitsHostId(member)) continue;

    if (member.isEmpty) {
      // A replacement streams each range from one replica, which may have missed writes.
      addMaintenanceTasks(ledger, [node], 'repair --full');
    } else if (ledger.stage === 'founded') {
      const others = Object.keys(ledger.members).filter((other) => other !== node);
      addMaintenanceTasks(ledger, others, 'cleanup');
    }
    ledger.members[node] = { hostId };
  }
  return ledger;
}

/** Adds a node to the ledger, after which its rack creates the pod. */
export function addNode(draft: PlanDraft, node: string): RingWait | undefined {
  const claim = draft.claims.get(node);
  const hasVolume = claim && !isTerminating(claim) && claim.status?.phase !== 'Pending';
  // After a restore, the PVC may be a new one that the rack has created in place of a deleted one.
  // It is accepted, because `mustBeEmpty` makes the operator check its contents.
  if (hasVolume && !draft.ledger.isRestored) {
    return { ...foreignVolumeWait(draft, node), isStable: true };
  }
  draft.ledger.members[node] = { mustBeEmpty: true };
  return waitUntilUp(draft, [node]);
}

/** Deletes the volumes of the nodes in `spec.replace`. They then start as empty nodes. */
export function discardReplacedVolumes(draft: PlanDraft): RingWait | undefined {
  const { cassandra, ledger, claims } = draft;
  const { replace } = cassandra.spec;
  ledger.replaced = ledger.replaced.filter((hostId) => replace.includes(hostId));
  for (const [node, member] of Object.entries(ledger.members)) {
    const { uid, deletionTimestamp } = claims.get(node)?.metadata ?? {};
    const message = `Deleting the volume of ${podName(cassandra, node)} to replace the node`;
    if (uid && member.discard === uid) {
      draft.actions.push({ type: deletionTimestamp ? 'force-delete-pod' : 'delete-claim', node });
      return { reason: 'Replacing', message };
    }
    delete member.discard;

    const { hostId = '' } = member;
    const isRequested = replace.includes(hostId) && !ledger.replaced.includes(hostId);
    if (!isRequested || !canSpareData(draft, node)) continue;
    if (uid && !member.isEmpty) member.discard = uid;
    ledger.replaced.push(hostId);
    return { reason: 'Replacing', message };
  }
  return undefined;
}

/**
 * True if the node's data may be deleted. At least one other node must be up for the replacement to
 * stream from. If this node is still up, all other nodes must be up too.
 */
function canSpareData(draft: PlanDraft, node: string): boolean {
  const others = otherNodes(draft, node);
  const up = others.filter((other) => isUp(draft, other));
  return up.length > 0 && (up.length === others.length || !isUp(draft, node));
}

/** Tells an empty node whether it founds the ring, joins it or replaces its predecessor. */
export function startEmptyNode(draft: PlanDraft): RingWait | undefined {
  const { ledger, reports, nodes } = draft;
  const replacements = nodes.filter((node) => ledger.members[node]?.isEmpty);
  const node = [...replacements, ...nodes].find((one) => reports.get(one)?.isWaiting);
  if (node === undefined) return undefined;

  const others = otherNodes(draft, node);
  const isReplacement = replacements.includes(node);
  if (others.length === 0 && !isReplacement) return start(draft, node, { seeds: [node] });
  const joined = nodes.filter((candidate) => ledger.members[candidate]?.hostId);
  if (isReplacement && joined.length === replacements.length) return dataLost(draft);

  // A new node streams data from the nodes whose token ranges it takes over, so all other nodes
  // must be up.
  const underway = replacements.filter(
    (replacement) => reports.get(replacement)?.isWaiting === false,
  );
  const busy = waitUntilUp(draft, isReplacement ? underway : others);
  if (busy) return busy;
  return draft.ring ? joinRing(draft, node) : queryOtherNode(draft, node, 'status');
}

function joinRing(draft: PlanDraft, node: string): RingWait | undefined {
  const others = otherNodes(draft, node);
  const seeds = others.filter((other) => isUp(draft, other)).slice(0, MAX_SEEDS);
  const predecessor = ringEntry(draft, node);
  if (!predecessor) {
    return waitUntilNormal(draft, others) ?? deadStranger(draft) ?? start(draft, node, { seeds });
  }
  if (predecessor.state.startsWith('D')) {
    return start(draft, node, { seeds, replacesAddress: predecessor.address });
  }
  const pod = podName(draft.cassandra, node);
  const message = `${pod} waits until the ring sees that the node ${predecessor.hostId} is down`;
  return { reason: 'Replacing', message };
}

function start(
  draft: PlanDraft,
  node: string,
  order: { seeds: readonly string[]; replacesAddress?: string },
): RingWait | undefined {
  const seeds = seedList(draft.cassandra, order.seeds);
  draft.actions.push({ type: 'start', node, ...order, seeds });
  return waitUntilUp(draft, [node]);
}

/**
 * Reports a dead ring member that the ledger does not know. This happens when a node's volume was
 * deleted together with the ledger.
 */
function deadStranger({ ring = [], ledger }: PlanDraft): RingWait | undefined {
  const known = Object.values(ledger.members).map(({ hostId }) => hostId);
  const stranger = ring.find(({ hostId, state }) => state === 'DN' && !known.includes(hostId));
  if (!stranger) return undefined;
  return needsAction(
    'NodeDown',
    `The ring contains the dead node ${stranger.hostId}, which has no pod, and no node can join ` +
      `while it is down. Run this in any pod: nodetool removenode ${stranger.hostId}`,
  );
}

function dataLost({ cassandra }: PlanDraft): RingWait {
  return needsAction(
    'DataLost',
    'The volumes of all nodes are empty. To restore a backup or to start with an empty database, ' +
      `first delete the Cassandra and what it retains: ${purgeCommand(cassandra)}`,
  );
}
