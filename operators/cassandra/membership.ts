// Who comes, who goes and who is replaced: one at a time, and known by host ID, for addresses
// change. Each step says what is waited for, or nothing if the next may have its turn. Pure.
import type { Action, Draft, Wait } from './draft.ts';
import { addChores, rackOf } from './ledger.ts';
import { readCopies } from './node-script.ts';
import { named, seedList } from './objects.ts';

/** Notes who has joined, and what that leaves to do. */
export function record({ ledger, reports, others }: Draft): undefined {
  for (const [node, member] of Object.entries(ledger.members)) {
    const { hostId, isWaiting } = reports.get(node) ?? {};
    if (isWaiting && member.hostId) member.isEmpty = true;
    if (!hostId || member.discard) continue;
    // It has the data of one replica, which may have missed writes.
    if (member.isEmpty) addChores(ledger, [node], 'repair --full');
    if (!member.hostId && ledger.stage === 'founded') addChores(ledger, others(node), 'cleanup');
    ledger.members[node] = { hostId };
  }
}

/** Gives up the volumes of `spec.replace`; a node without data is replaced by `admit`. */
export function discard({ ledger, claims, spec, actions, ...is }: Draft): Wait | undefined {
  ledger.replaced = ledger.replaced.filter((id) => spec.replace.includes(id));
  for (const [node, member] of Object.entries(ledger.members)) {
    const { uid, deletionTimestamp } = claims.get(node)?.metadata ?? {};
    const [id, going] = [member.hostId ?? '', is.say('Replacing', node, 'gives up its volume')];
    if (uid && member.discard === uid) {
      actions.push([deletionTimestamp ? 'kill' : 'delete-claim', node]);
      return going;
    }
    delete member.discard;
    if (!spec.replace.includes(id) || ledger.replaced.includes(id)) continue;
    // Data that still serve are given up only while all others do; none without a source.
    const others = is.others(node);
    if (!others.some(is.isUp) || (is.isUp(node) && !others.every(is.isUp))) continue;
    if (uid && !member.isEmpty) member.discard = uid;
    ledger.replaced.push(id);
    return going;
  }
}

/** Tells a node without data how to start. */
export function admit({ ledger, reports, nodes, say, down, ...draft }: Draft): Wait | undefined {
  const isWaiting = (node: string) => reports.get(node)?.isWaiting;
  const empty = nodes.filter((one) => ledger.members[one]?.isEmpty);
  const node = [...empty, ...nodes].find(isWaiting);
  if (node === undefined) return undefined;
  const [hostId, others] = [ledger.members[node]?.hostId, draft.others(node)];
  const order = (seeds: readonly string[], ...address: string[]) => {
    draft.actions.push(['order', node, seedList(draft.cassandra, seeds), ...address]);
    return down([node]);
  };
  if (others.length === 0 && !hostId) return order([node]);
  if (others.length === 0) return say('DataLost', node, 'has lost the only copy: restore a backup');
  // A new node takes its data from those that lose them, so it needs all.
  const busy = down(hostId ? empty.filter((one) => isWaiting(one) === false) : others);
  if (busy || !draft.ring) return busy ?? draft.ask(node, 'status');
  const [former, seeds] = [draft.entry(node), others.filter(draft.isUp).slice(0, 3)];
  if (former?.state.startsWith('D')) return order(seeds, former.address);
  if (former) return say('Replacing', node, `waits until the ring knows that ${hostId} is down`);
  return draft.unsettled(others) ?? order(seeds);
}

function remove({ ledger, say }: Draft, node: string): Wait {
  delete ledger.members[node];
  delete ledger.leaving;
  ledger.chores = ledger.chores.filter((chore) => chore.node !== node);
  ledger.gone = node;
  return say('Leaving', node, 'is not in the ring');
}

/** Its data would keep a node of that name from joining. */
export function bury({ ledger, claims, pods, actions, say }: Draft): Wait | undefined {
  const node = ledger.gone;
  if (node === undefined) return undefined;
  if (claims.has(node)) actions.push(['delete-claim', node]);
  else if (!pods.has(node)) delete ledger.gone;
  return say('Leaving', node, 'has left: its pod and its volume go');
}

/** One that is no longer wanted before it could join, for lack of room perhaps, just goes. */
export function withdraw(draft: Draft): Wait | undefined {
  const { ledger, reports, nodes, wanted, ring } = draft;
  const ids = nodes.map((one) => ledger.members[one]?.hostId);
  const node = nodes.find((one, at) => !ids[at] && !wanted.includes(one));
  if (!node || ledger.stage === 'new' || reports.get(node)?.isWaiting === false) return undefined;
  if (!ring) return draft.ask(node, 'status');
  const mayBeIt = ring.some(({ hostId, state }) => !ids.includes(hostId) && state.endsWith('N'));
  return mayBeIt ? undefined : remove(draft, node);
}

/** Sees a decommission to its end, or takes it back: a node that restarts is a member as before. */
export function leave(draft: Draft): Wait | undefined {
  const { ledger, actions, say } = draft;
  const node = ledger.leaving;
  if (node === undefined) return undefined;
  const { state, fault } = draft.reports.get(node)?.tasks.get('leave') ?? {};
  const stays = draft.wanted.includes(node);
  const leaving = `hands its data to the others${fault ? `; it has failed: ${fault}` : ''}`;
  const wait = stays ? say('Staying', node, 'restarts to stay') : say('Leaving', node, leaving);
  if (stays && state && state !== 'done') actions.push(['restart', node]);
  if (state === 'running' || (stays && state === 'failed')) return wait;
  if (!draft.ring) return draft.ask(node, 'status');
  if (!draft.entry(node)) return remove(draft, node);
  if (stays && !draft.unsettled([node]) && draft.isUp(node)) {
    delete ledger.leaving;
    addChores(ledger, [node], 'repair --full');
    addChores(ledger, draft.others(node), 'cleanup');
  }
  // Cassandra counts the copies of its own keyspaces too; `resize` has counted those of users.
  const decommission: Action = ['task', node, 'leave', 'decommission', '--force'];
  if (!stays && !draft.down()) actions.push(['forget-streams', node], decommission);
  return draft.down() ?? wait;
}

/** Begins the next change of size. All nodes are well here. */
export function resize({ ledger, reports, nodes, wanted, say, ...draft }: Draft): Wait | undefined {
  const next = wanted.find((one) => !nodes.includes(one));
  const node = next ?? nodes.findLast((one) => !wanted.includes(one));
  if (node === undefined) return undefined;
  // A clean-up throws away what the node does not own just now.
  for (const { id, node: at, command } of ledger.chores) {
    const isRunning = reports.get(at)?.tasks.get(id)?.state === 'running';
    if (isRunning && command === 'cleanup') return say('CleaningUp', at, 'cleans up first');
  }
  if (next) ledger.members[next] = {};
  if (next) return draft.down([next]);
  if (draft.answers.describecluster === undefined) return draft.ask(node, 'describecluster');
  const keyspaces = readCopies(draft.answers.describecluster, draft.spec.datacenter);
  const { keyspace, copies } = keyspaces.find((one) => one.copies > wanted.length) ?? {};
  const tooFew = `stays: ${keyspace} has ${copies} copies; lower its replication, or raise nodes`;
  if (keyspace) return say('TooFewNodes', node, tooFew);
  if (!draft.ring) return draft.ask(node, 'status');
  // Its data stay in its rack if that has other nodes.
  const inRack = draft.others(node).filter((other) => rackOf(other) === rackOf(node));
  const heirs = inRack.length > 0 ? inRack : draft.others(node);
  const share = (draft.entry(node)?.bytes ?? 0) / heirs.length;
  const full = heirs.find((heir) => (reports.get(heir)?.freeBytes ?? Infinity) < share);
  const lack = `has no room for ${Math.ceil(share / 2 ** 20)} MiB of its data; raise storage`;
  if (full) return say('NoRoom', node, `stays: ${named(draft.cassandra, full)} ${lack}`);
  if (!draft.unsettled(nodes)) ledger.leaving = node;
  return draft.unsettled(nodes) ?? say('Leaving', node, 'hands its data to the others');
}
