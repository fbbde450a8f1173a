// Carries out a schedule on a prepared cluster, and returns its history. It judges nothing.
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { NotApplicable, type ActiveFault } from '../faults/fault.ts';
import { inject } from '../faults/inject.ts';
import { diagnose } from '../observe/diagnose.ts';
import { listFilesBeforeFaults, listStoredFiles } from '../observe/member-files.ts';
import { watchPods } from '../observe/watch-pods.ts';
import { summarizeUnchangedFiles } from '../plan/fold-files.ts';
import {
  HISTORY_FORMAT,
  redactHistory,
  withRelativeTimes,
  type History,
  type HistoryEvent,
} from '../plan/history.ts';
import { findFailures } from '../plan/rules/find-failures.ts';
import { areWritesStopped } from '../plan/run-state.ts';
import { stepText, type Injection, type Step } from '../plan/schedules/schedule.ts';
import { expectedEvidenceGaps, type EvidenceGap } from '../plan/unverified.ts';
import type { Workload } from '../workload/workload.ts';
import { compareData } from './compare-data.ts';
import { followRoles, readRoles } from './follow-roles.ts';
import { readStartLogs } from './read-start-logs.ts';
import { SkipRemainingFaults, recover, untilRecovered } from './recover.ts';
import { secretRedactor, Run, RunSkippedError, RunStoppedError, type RunContext } from './run.ts';

/** How long the application must stay ready at the end. */
const SETTLE_MS = 1000;
/**
 * How long a member without a readiness probe must stay ready. Such a member is ready at once, and
 * may take this long to fail.
 */
const UNPROBED_SETTLE_MS = 4000;
/** How long a member is kept down if the other members do not take over its writes. */
const FAILOVER_MS_MAX = 20_000;
/**
 * Writes in this period after a member went down do not prove a failover, because they may already
 * have been in flight.
 */
const IN_FLIGHT_MS = 1000;

/** `onGaps` gets, before the first fault, the stores of which nothing can be verified. */
export async function runSchedule(
  setting: RunContext,
  onGaps: (gaps: readonly EvidenceGap[]) => Promise<void>,
): Promise<History> {
  const { application, workloads, options } = setting;
  const run = new Run(setting);
  const ended = new AbortController();
  for (const [{ database }, reads] of setting.firstReads) {
    run.record({ kind: 'reads', database: database.name, ...reads, isFinal: false });
  }
  options.onProgress?.(`${setting.name}: list the files`);
  const files = await listFilesBeforeFaults(application, options.signal);
  run.record({ kind: 'files', moment: 'before', ...files });
  await onGaps(expectedEvidenceGaps(historyOf(run, systemClock.now())));
  await Promise.all(workloads.map((workload) => readRoles(run, workload)));
  const startMs = systemClock.now();
  const watch = await watchPods(application, (pod, isGone) => run.seePod(pod, isGone));
  for (const workload of workloads) void followRoles(run, workload, ended.signal);
  try {
    await new Execution(run, startMs).carryOut();
    await finish(run);
  } catch (error) {
    options.signal.throwIfAborted();
    if (!(error instanceof RunStoppedError))
      run.record({
        kind: 'skip',
        cause: errorMessage(error),
        isError: !(error instanceof RunSkippedError),
      });
  } finally {
    ended.abort();
    await watch.stop();
  }
  for (const { database, writes } of workloads)
    run.record({ kind: 'writes', database: database.name, runs: [...writes] });
  const history = summarizeUnchangedFiles(historyOf(run, startMs));
  const events = [...history.events, ...(await diagnosisOf(run, history))];
  return redactHistory({ ...history, events }, secretRedactor(options.secrets));
}

function historyOf({ setting, events }: Run, startMs: number): History {
  const { name, schedule, layout, installer, options } = setting;
  const { workload: choice } = options;
  return {
    format: HISTORY_FORMAT,
    name,
    schedule,
    isFromPrevious: installer === options.previous,
    comparesFiles: choice.workload !== 'none',
    layout,
    limits: options.limits,
    durationMs: systemClock.now() - startMs,
    events: events.map((event) => withRelativeTimes(startMs, event)),
  };
}

/** What explains a failure can only be collected while the cluster runs. */
async function diagnosisOf({ application }: Run, history: History): Promise<HistoryEvent[]> {
  const findings = findFailures(history);
  if (findings.length === 0) return [];
  const text = findings.flatMap(({ message, evidence }) => [message, ...evidence]).join(' ');
  const members = history.layout.groups
    .filter(({ isTarget }) => isTarget)
    .flatMap((group) => group.members.map(({ name }) => name));
  const suspects = [...members.filter((name) => text.includes(name)), ...members];
  const diagnosis = await diagnose(application, suspects);
  return [{ kind: 'diagnosis', atMs: history.durationMs, ...diagnosis }];
}

async function finish(run: Run): Promise<void> {
  const { workloads, layout } = run.setting;
  if (workloads.length > 0) run.step('check the data');
  const isProbed = layout.groups.every(
    ({ isTarget, hasReadinessProbe }) => hasReadinessProbe || !isTarget,
  );
  // With workloads, no settling time is needed, because comparing their data takes longer than that
  // anyway.
  const settleMs = workloads.length > 0 ? 0 : isProbed ? SETTLE_MS : UNPROBED_SETTLE_MS;
  const results = await Promise.allSettled(workloads.map((workload) => compareData(run, workload)));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  await untilRecovered(run, settleMs).catch(unlessEnded);
  run.setting.options.onProgress?.(`${run.setting.name}: list the files again`);
  run.record({ kind: 'files', moment: 'after', ...(await listStoredFiles(run.application)) });
}

function unlessEnded(error: unknown): void {
  if (!(error instanceof SkipRemainingFaults)) throw error;
}

class Execution {
  readonly #run: Run;
  readonly #startMs: number;
  readonly #lasting = new Map<ActiveFault, number>();
  /**
   * The faults that run in parallel with the other steps. Each promise resolves with the fault's
   * error, if any.
   */
  readonly #beside: Promise<{ error: unknown } | undefined>[] = [];
  readonly #omitted: string[] = [];
  #isRecovered = true;

  constructor(run: Run, startMs: number) {
    this.#run = run;
    this.#startMs = startMs;
  }

  async carryOut(): Promise<void> {
    const run = this.#run;
    try {
      for (const step of run.setting.schedule) await this.#take(step);
      for (const failure of await Promise.all(this.#beside)) if (failure) throw failure.error;
      await this.#heal();
      await this.#take({ do: 'recover' });
    } catch (error) {
      // A cluster that is kept must not stay broken.
      await Promise.all(this.#beside);
      if (!run.setting.options.signal.aborted) await this.#heal().catch(() => {});
      unlessEnded(error);
    }
    if (!run.events.some((event) => event.kind === 'step' && event.fault)) {
      throw new RunSkippedError(this.#omitted.join('; ') || 'the schedule has no fault');
    }
    for (const cause of this.#omitted) run.note(`${cause}.`);
  }

  async #take(step: Step): Promise<void> {
    const run = this.#run;
    if (step.do === 'wait') return await run.pause(step.ms);
    if (step.do === 'react') return await this.#react();
    if (step.do === 'heal') return await this.#heal();
    if (step.do === 'recover') {
      if (!this.#isRecovered) await recover(run);
      if (!this.#isRecovered && run.setting.name === 'restart') await readStartLogs(run);
      if (!this.#isRecovered && !areWritesStopped(run))
        await Promise.all(run.setting.workloads.map((workload) => this.#read(workload)));
      this.#isRecovered = true;
      return;
    }
    this.#isRecovered = false;
    if (step.atMs === undefined) return await this.#inject(step);
    const timed = async () => {
      await run.pause(this.#startMs + (step.atMs ?? 0) - systemClock.now());
      await this.#inject(step);
    };
    this.#beside.push(
      timed().then(
        () => undefined,
        (error: unknown) => ({ error }),
      ),
    );
  }

  /**
   * Reads the members, so that a write that is visible now and vanishes later is detected. Also
   * refreshes the roles, which the next fault needs.
   */
  async #read(workload: Workload): Promise<void> {
    const { name: database, workload: protocol } = workload.database;
    if (protocol === 'commands') return;
    const [members] = await Promise.all([workload.read(), readRoles(this.#run, workload)]);
    this.#run.record({ kind: 'reads', database, members, isFinal: false });
  }

  async #inject(step: Injection): Promise<void> {
    const run = this.#run;
    const active = await inject(run, step).catch((error: unknown) => {
      run.setting.options.signal.throwIfAborted();
      // Among overlapping faults, one may find its member already down.
      const isOverlap =
        step.atMs !== undefined &&
        !(error instanceof RunSkippedError) &&
        !(error instanceof RunStoppedError);
      if (error instanceof NotApplicable) this.#omitted.push(error.message);
      else if (isOverlap)
        this.#omitted.push(`The step "${stepText(step)}" was left out: ${errorMessage(error)}`);
      else throw error;
    });
    if (!active) return;
    this.#lasting.set(active, systemClock.now());
    if (step.forMs === undefined) return;
    await run.pause(step.forMs);
    if (this.#lasting.delete(active)) await active.heal();
  }

  async #heal(): Promise<void> {
    for (const active of this.#lasting.keys()) {
      this.#lasting.delete(active);
      await active.heal();
    }
  }

  async #react(): Promise<void> {
    const run = this.#run;
    const { workloads, layout, options } = run.setting;
    for (const [{ untilNoticed, away }, sinceMs] of this.#lasting) {
      await untilNoticed?.();
      const leftOf = (totalMs: number) => Math.max(sinceMs + totalMs - systemClock.now(), 0);
      if (options.outageMs !== undefined) {
        await run.pause(leftOf(options.outageMs));
        continue;
      }
      // The outage must last longer than the allowed downtime, or it could never show that the
      // limit is exceeded.
      const limitMs = Math.max(FAILOVER_MS_MAX, (options.limits.maxDowntimeMs ?? 0) + IN_FLIGHT_MS);
      for (const workload of workloads) {
        const { groups, member } = workload.database;
        const members = layout.groups.flatMap((group) =>
          groups.includes(group.object) ? group.members : [],
        );
        if (members.length < 2 || member !== undefined) continue;
        if (await run.untilWritten(workload, sinceMs + IN_FLIGHT_MS, leftOf(limitMs))) continue;
        run.note(
          `No write succeeded while ${away} was away for ${Math.round(limitMs / 1000)}s. If a failover takes longer, test it with --outage.`,
        );
      }
    }
  }
}
