// The end of a run: a new client writes, and then every member is read.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { waitReporter } from '../observe/wait-reporter.ts';
import { excusedMembersIn } from '../plan/history.ts';
import { countOf } from '../plan/id-ranges.ts';
import { areWritesOverdue, areWritesStopped } from '../plan/run-state.ts';
import type { MemberRead } from '../plan/traffic.ts';
import { acknowledgedOf, compareReads } from '../plan/write-outcome.ts';
import type { Workload } from '../workload/workload.ts';
import type { Run } from './run.ts';

/**
 * How long writes must keep succeeding, because a restarted member may accept writes until it
 * notices that it cannot reach its peers.
 */
const WRITABLE_MS = 2000;
/**
 * How long to wait without progress for a leader, and for a member that already lagged before the
 * first fault.
 */
const LEADER_TIMEOUT_MS = 2000;
const SHORT_TIMEOUT_MS = 10_000;
/**
 * How long to wait for lagging members when the run has already failed, whether or not they catch
 * up.
 */
const FAILED_TIMEOUT_MS = 20_000;
const REREAD_MS = 200;

export async function compareData(run: Run, workload: Workload): Promise<void> {
  const { name: database } = workload.database;
  const fromMs = systemClock.now();
  const outcome = await checkWrites(run, workload);
  run.record({ kind: 'write-check', database, fromMs, outcome });
  await workload.pause();
  if (outcome !== 'ok') return;
  run.record({
    kind: 'reads',
    database,
    members: await readUntilSettled(run, workload),
    isFinal: true,
  });
}

async function checkWrites(run: Run, workload: Workload) {
  const { timeoutMs } = run.setting;
  // Only the writes of the new client count.
  if (!areWritesStopped(run)) await workload.pause();
  const fromMs = systemClock.now();
  await workload.reconnect();
  const firstMs = areWritesOverdue(run) ? Math.min(timeoutMs, SHORT_TIMEOUT_MS) : timeoutMs;
  if (!(await run.untilWritten(workload, fromMs, firstMs))) return 'none';
  const isLasting = await run.untilWritten(
    workload,
    systemClock.now() + WRITABLE_MS,
    WRITABLE_MS + timeoutMs,
  );
  return isLasting ? 'ok' : 'brief';
}

/** Reads until the members agree on all writes, or have stopped catching up. */
async function readUntilSettled(run: Run, workload: Workload): Promise<MemberRead[]> {
  const { timeoutMs, layout, lagging, options } = run.setting;
  const acknowledged = acknowledgedOf(workload.writes);
  const known = layout.databases.find(({ name }) => name === workload.database.name)?.members ?? [];
  const excused = excusedMembersIn(run);
  let mostRead = -1;
  let progressMs = 0;
  const report = waitReporter(options, run.setting.name);
  for (;;) {
    const reads = await workload.read();
    const { readable, unreadable, lost, differing } = compareReads(
      acknowledged,
      reads.filter(({ member }) => !excused.includes(member)),
    );
    const isBehind =
      readable.length === 0 ||
      differing.length > 0 ||
      unreadable.some(({ member }) => known.includes(member));
    if (!isBehind && lost.length === 0) return reads;
    const nowMs = monotonicMs(systemClock);
    const count = readable.reduce((sum, { ids }) => sum + countOf(ids), 0);
    if (count > mostRead) {
      mostRead = count;
      progressMs = nowMs;
    }
    const hasLeader = readable.some(({ role }) => role === 'leader');
    // Writes that a leader lacks do not come back, so that failure is certain at once.
    const isCertain = lost.length > 0 && hasLeader;
    const brief = isCertain && !isBehind ? LEADER_TIMEOUT_MS : SHORT_TIMEOUT_MS;
    const long = isCertain && options.limits.maxLossMs === undefined ? FAILED_TIMEOUT_MS : Infinity;
    const patienceMs = Math.min(isBehind && !lagging.has(workload) ? long : brief, timeoutMs);
    if (nowMs - progressMs > patienceMs) return reads;
    report(() => `not all members of ${workload.database.name} have all writes yet`);
    await run.pause(Math.max(REREAD_MS, (nowMs - progressMs) / 8));
  }
}
