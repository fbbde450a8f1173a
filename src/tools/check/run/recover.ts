// Waits after a fault until the application is ready and accepts writes.
import { monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { membersNotListening } from '../observe/ports.ts';
import { untilReady, readinessWaits, type ReadyWait } from '../observe/until-ready.ts';
import { allMembers, type ApplicationState } from '../plan/application-state.ts';
import { excusedMembersIn } from '../plan/history.ts';
import { areWritesStopped, damagedMemberOf, lastFaultOf } from '../plan/run-state.ts';
import { RunStoppedError, type Run } from './run.ts';

const STEP_SETTLE_MS = 400;
/** A client reconnects if its writes keep failing for this long after a recovery. */
const RECONNECT_MS = 3000;
/**
 * How long to wait for a member with a damaged file. If it can rejoin at all, it has usually done
 * so by then.
 */
const DAMAGED_MS_MAX = 20_000;

/** Thrown to skip the remaining faults of a run. Its data is still compared. */
export class SkipRemainingFaults extends Error {}

/**
 * Lists what is not ready. A member that has refused to start on damaged data is exempt, and so is
 * its owner.
 */
function waitsOf(run: Run, state: ApplicationState): string[] {
  const excused = excusedMembersIn(run);
  if (excused.length === 0) return readinessWaits(state);
  return allMembers(state)
    .filter(({ name, pod }) => !excused.includes(name) && !isUp(pod))
    .map(({ name }) => `${name} is not ready`);
}

/** Ends the run unless the application becomes ready. */
export async function untilRecovered(run: Run, settleMs = STEP_SETTLE_MS): Promise<void> {
  const { application } = run;
  const { options, timeoutMs, name: scenario } = run.setting;
  const startMs = monotonicMs(systemClock);
  const wait: ReadyWait = {
    timeoutMs,
    settleMs,
    scenario,
    waitsOf: (state) => waitsOf(run, state),
  };
  const damaged = damagedMemberOf(run);
  if (damaged !== undefined) {
    // A damaged member may run briefly before it reads the file.
    const brief = { ...wait, timeoutMs: Math.min(timeoutMs, DAMAGED_MS_MAX), settleMs: 3000 };
    const isRecovered = (await untilReady(application, brief, options)).length === 0;
    if (!isRecovered) run.record({ kind: 'excused', member: damaged });
  }
  const waits = await untilReady(application, wait, options);
  run.record({
    kind: 'recovery',
    after: lastFaultOf(run),
    waitedMs: monotonicMs(systemClock) - startMs,
    waits,
  });
  if (waits.length > 0) throw new RunStoppedError();
  const isListening = async () =>
    (await membersNotListening(application)).every((name) => excusedMembersIn(run).includes(name));
  if (await run.until(isListening, timeoutMs, () => 'a member has not opened its ports again'))
    return;
  const silent = (await membersNotListening(application)).join(', ');
  // The remaining faults cannot be injected, so the run must not pass.
  throw new Error(`${silent} did not open all its ports again after ${lastFaultOf(run)}`);
}

/** Also waits for writes, so that the next fault never overlaps with this one. */
export async function recover(run: Run): Promise<void> {
  await untilRecovered(run);
  if (excusedMembersIn(run).length > 0) throw new SkipRemainingFaults();
  if (areWritesStopped(run)) return;
  const { workloads, timeoutMs } = run.setting;
  const written = await Promise.all(
    workloads.map(async (workload) => {
      const fromMs = systemClock.now();
      if (await run.untilWritten(workload, fromMs, Math.min(RECONNECT_MS, timeoutMs))) return true;
      // The Service or the password may have changed. A real application would then be restarted,
      // so the client reconnects.
      await workload.reconnect();
      if (await run.untilWritten(workload, fromMs)) return true;
      run.record({ kind: 'writes-overdue', database: workload.database.name });
      return false;
    }),
  );
  if (!written.every(Boolean)) throw new SkipRemainingFaults();
}
