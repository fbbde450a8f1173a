// What is to be done next for a Cassandra, and what it waits for. Pure.
import { cronTimes, findCondition } from 'ordinalset';
import { draftOf, type Draft, type Facts, type Wait } from './draft.ts';
import { addChores, type Ledger } from './ledger.ts';
import { admit, bury, discard, leave, record, resize, withdraw } from './membership.ts';

/** Of its own ranges: when each node has done it, all data are repaired once. */
const REPAIR = 'repair --full --partitioner-range';

export function plan(facts: Facts) {
  const draft = draftOf(facts);
  // What mends comes before `down`, so that it never waits for what it has to mend.
  const mending = [record, refused, discard, bury, withdraw, admit, leave];
  let wait: Wait | undefined;
  for (const step of [...mending, () => draft.down(), secure, update, resize]) wait ??= step(draft);
  if (!wait) draft.ledger.stage = 'founded';
  // A ring that may not shrink is at rest all the same.
  const isAtRest = !wait || ['TooFewNodes', 'NoRoom'].includes(wait.reason);
  if (draft.ledger.stage === 'founded') schedule(draft, isAtRest);
  const chore = doChores(draft, facts.ledger, isAtRest);
  return { ledger: draft.ledger, actions: draft.actions, wait, chore };
}

function refused({ sets }: Draft): Wait | undefined {
  const conditions = sets.flatMap(({ status }) => status?.conditions ?? []);
  const { message } = conditions.find(({ reason }) => reason === 'InvalidSpec') ?? {};
  return message ? { reason: 'InvalidSpec', message, needsHelp: true } : undefined;
}

/** Before the second node comes, so that no copy of a role can be missed. */
function secure({ ledger, actions, say, nodes: [node] }: Draft): Wait | undefined {
  if (node === undefined || !['new', 'secured'].includes(ledger.stage)) return undefined;
  actions.push([ledger.stage === 'new' ? 'secure' : 'replicate', node]);
  ledger.stage = ledger.stage === 'new' ? 'secured' : 'replicated';
  return say('Securing', node, 'gets the superuser');
}

/** The sets do it, as one rollout; they replace a broken node without waiting for it (OS-302). */
function update({ sets }: Draft): Wait | undefined {
  for (const { metadata, status } of sets) {
    const isSeen = status?.observedGeneration === metadata.generation;
    const progress = isSeen ? findCondition(status?.conditions, 'Progressing') : undefined;
    const message = `${metadata.name}: ${progress?.message ?? 'its controller has not seen it'}`;
    if (progress?.reason !== 'Complete') return { reason: 'Updating', message };
  }
}

function schedule({ spec, ledger, nowMs }: Draft, isAtRest: boolean): void {
  const nodes = Object.keys(ledger.members).filter((node) => ledger.members[node]?.hostId);
  for (const name of new Set([...ledger.snapshots, ...spec.snapshots])) {
    const [is, was] = [spec.snapshots.includes(name), ledger.snapshots.includes(name)];
    if (is !== was) addChores(ledger, nodes, `${is ? '' : 'clear'}snapshot -t ${name}`);
  }
  ledger.snapshots = [...spec.snapshots];
  const isUpgraded = isAtRest && (ledger.version ?? spec.version) !== spec.version;
  if (isUpgraded) addChores(ledger, nodes, 'upgradesstables');
  if (isAtRest) ledger.version = spec.version;
  ledger.repairBegunMs ??= nowMs;
  if (spec.repairSchedule === '' || nodes.length < 2) return;
  const dueMs = cronTimes(spec.repairSchedule).next(ledger.repairBegunMs) ?? Infinity;
  if (dueMs > nowMs || ledger.chores.some(({ command }) => command === REPAIR)) return;
  addChores(ledger, nodes, REPAIR);
  ledger.repairBegunMs = nowMs;
}

/** Snapshots are taken at once; all else one after the other, while nothing changes. */
function doChores({ ledger, reports, ...draft }: Draft, stored: Ledger, isAtRest: boolean) {
  const all = ledger.chores.map((one) => ({ ...one, ...reports.get(one.node)?.tasks.get(one.id) }));
  const due = all.filter((one) => one.state !== 'done' && !one.fault?.endsWith('already exists.'));
  const repairs = (list: typeof all) => list.some(({ command }) => command === REPAIR);
  if (repairs(all) && !repairs(due)) ledger.lastRepairTime = new Date(draft.nowMs).toISOString();
  ledger.chores = due.map(({ id, node, command }) => ({ id, node, command }));
  const snapshots = due.filter(({ command }) => command.includes('snapshot'));
  // One that fails lets the others have their turn.
  const [next] = ['running', undefined, 'failed'].flatMap((is) =>
    due.filter((c) => c.state === is),
  );
  for (const chore of due.filter(({ id }) => Number(id) <= stored.count)) {
    const { id, node, command, state } = chore;
    const first = snapshots.find((other) => other.node === node) ?? (isAtRest && next);
    if (chore !== first || state === 'running' || !draft.isUp(node)) continue;
    draft.actions.push(['task', node, id, ...command.split(' ')]);
  }
  const { node, command, fault } = due.find((one) => one.fault) ?? next ?? {};
  if (node === undefined) return undefined;
  if (fault) return draft.say('ChoreFails', node, `tries nodetool ${command} again: ${fault}`);
  return draft.say('Working', node, `has to run nodetool ${command}; ${due.length} due in all`);
}
