// Plans the chores: snapshots, cleanups, repairs and SSTable upgrades.
import { cronTimes, type Waiting } from 'ordinalset';
import { isUp, type PlanDraft } from './draft.ts';
import { addMaintenanceTasks, type MaintenanceTask } from './ledger.ts';
import { podName } from './names.ts';
import type { TaskReport } from './node-output.ts';

/** When every node has repaired its primary ranges, all data have been repaired exactly once. */
const SCHEDULED_REPAIR = 'repair --full --partitioner-range';

type ReportedChore = MaintenanceTask & Partial<TaskReport>;

const isScheduledRepair = ({ command }: MaintenanceTask) => command === SCHEDULED_REPAIR;
const isSnapshot = ({ command }: MaintenanceTask) => command.includes('snapshot');

/** Adds the chores that the spec and the schedule ask for. */
export function scheduleMaintenanceTasks(draft: PlanDraft, isStable: boolean): void {
  const { ledger } = draft;
  const { version, snapshots } = draft.cassandra.spec;
  const nodes = Object.keys(ledger.members).filter((node) => ledger.members[node]?.hostId);
  for (const tag of ledger.snapshots.filter((old) => !snapshots.includes(old))) {
    addMaintenanceTasks(ledger, nodes, `clearsnapshot -t ${tag}`);
  }
  for (const tag of snapshots.filter((added) => !ledger.snapshots.includes(added))) {
    addMaintenanceTasks(ledger, nodes, `snapshot -t ${tag}`);
  }
  ledger.snapshots = [...snapshots];

  if (isStable) {
    if (ledger.version && ledger.version !== version)
      addMaintenanceTasks(ledger, nodes, 'upgradesstables');
    ledger.version = version;
  }
  scheduleRepair(draft, nodes);
}

function scheduleRepair({ cassandra, ledger, nowMs }: PlanDraft, nodes: readonly string[]): void {
  const { repairSchedule } = cassandra.spec;
  ledger.repairBegunMs ??= nowMs;
  if (repairSchedule === '' || nodes.length < 2) return;
  const dueMs = cronTimes(repairSchedule).next(ledger.repairBegunMs) ?? Infinity;
  if (dueMs > nowMs || ledger.chores.some(isScheduledRepair)) return;
  addMaintenanceTasks(ledger, nodes, SCHEDULED_REPAIR);
  ledger.repairBegunMs = nowMs;
}

/**
 * Starts snapshots on all nodes at once, and other chores one at a time while the ring is stable.
 * Only chores up to `lastStoredId` start, so that a task's ID is never used for two commands.
 */
export function runMaintenanceTasks(
  draft: PlanDraft,
  { isStable, lastStoredId }: { isStable: boolean; lastStoredId: number },
): Waiting | undefined {
  const due = dropFinishedChores(draft);
  // A chore that has failed lets the others go first.
  const next =
    due.find(({ state }) => state === 'running') ?? due.find(({ state }) => !state) ?? due[0];
  if (!next) return undefined;

  for (const chore of due) {
    const { id, node, command, state } = chore;
    const snapshot = due.find((other) => other.node === node && isSnapshot(other));
    const isItsTurn = snapshot ? chore === snapshot : isStable && chore === next;
    const canStart = state !== 'running' && Number(id) <= lastStoredId && isUp(draft, node);
    if (isItsTurn && canStart) draft.actions.push({ type: 'task', node, id, command });
  }

  const { node, command, error } = due.find((chore) => chore.error) ?? next;
  const what = `nodetool ${command} on ${podName(draft.cassandra, node)}`;
  return error
    ? { reason: 'ChoreFails', message: `Retrying ${what}: ${error}`, needsHelp: true }
    : { reason: 'Working', message: `Waiting for ${what}; ${due.length} to do in total` };
}

function dropFinishedChores({ ledger, reports, nowMs }: PlanDraft): ReportedChore[] {
  const all = ledger.chores.map((chore) => ({
    ...chore,
    ...reports.get(chore.node)?.tasks.get(chore.id),
  }));
  // A snapshot that is repeated after a restart fails with "already exists".
  const due = all.filter(
    ({ state, error }) => state !== 'done' && !error?.endsWith('already exists.'),
  );
  if (all.some(isScheduledRepair) && !due.some(isScheduledRepair)) {
    ledger.lastRepairTime = new Date(nowMs).toISOString();
  }
  const takesSnapshot = ({ command }: MaintenanceTask) => command.startsWith('snapshot');
  if (all.some(takesSnapshot) && !due.some(takesSnapshot)) ledger.lastSnapshotMs = nowMs;
  ledger.chores = due.map(({ id, node, command }) => ({ id, node, command }));
  return due;
}
