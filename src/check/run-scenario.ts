// Runs one scenario on a prepared cluster, and judges the workload afterwards.
import { goDurationText } from '../api/meta/go-duration.ts';
import { systemClock } from '../base/clock.ts';
import { errorMessage } from '../base/errors.ts';
import type { Clients } from './clients.ts';
import { mainContainerOf } from './plan/application-state.ts';
import { toSeconds, type ScenarioName, type ScenarioResult } from './plan/report.ts';
import { idRanges, longestGap, type Gap, type Write } from './plan/writes.ts';
import { crash } from './scenarios/crash.ts';
import { diskFull } from './scenarios/disk-full.ts';
import { drain } from './scenarios/drain.ts';
import { nodeLoss, partition } from './scenarios/node-outage.ts';
import { restart } from './scenarios/restart.ts';
import { backUpAndRestore } from './scenarios/restore.ts';
import { scale } from './scenarios/scale.ts';
import { stopAll } from './scenarios/stop-all.ts';
import { upgrade } from './scenarios/upgrade.ts';
import { Skipped, Stopped, Trial, type TrialSetting } from './trial.ts';

interface Scenario {
  readonly run: (trial: Trial) => Promise<void>;
  /** No application could stay available through it, so `--max-downtime` does not apply. */
  readonly isOutage?: true;
}

const STEPS: Readonly<Record<ScenarioName, Scenario>> = {
  restart: { run: restart },
  crash: { run: crash },
  'stop-all': { run: stopAll, isOutage: true },
  upgrade: { run: upgrade },
  drain: { run: drain },
  'node-loss': { run: nodeLoss },
  partition: { run: partition },
  scale: { run: scale },
  'disk-full': { run: diskFull, isOutage: true },
  restore: { run: backUpAndRestore, isOutage: true },
};

/** How long the application must stay ready at the end. */
const SETTLE_MS = 1000;
/** A member without a readiness probe is ready at once, and may need this long to fail. */
const UNPROBED_SETTLE_MS = 4000;
/** A restarted member may accept writes until it notices that it cannot reach its peers. */
const WRITABLE_MS = 2000;

export async function runScenario(setting: TrialSetting): Promise<ScenarioResult> {
  const { name, clients, options } = setting;
  const trial = new Trial(setting);
  const watch = await trial.watchMembers();
  let lost: readonly Write[] | undefined;
  let skip: Pick<ScenarioResult, 'skipReason' | 'isError'> | undefined;
  let endMs: number | undefined;
  try {
    await STEPS[name].run(trial);
    const members = await trial.application.members();
    const isProbed = members.every((pod) => mainContainerOf(pod)?.readinessProbe);
    await trial.untilReady('the last fault', isProbed ? SETTLE_MS : UNPROBED_SETTLE_MS);
    if (clients) {
      await untilWritable(trial, clients);
      endMs = systemClock.now();
      await judgeDowntime(
        trial,
        longestGap(clients.writes, { fromMs: trial.startMs, toMs: endMs }),
      );
      lost = await judgeWrites(trial, clients);
    }
  } catch (error) {
    options.signal.throwIfAborted();
    if (error instanceof Skipped) skip = { skipReason: error.message };
    else if (!(error instanceof Stopped)) skip = { skipReason: errorMessage(error), isError: true };
  } finally {
    await watch.stop();
  }
  const result = resultOf(trial, { lost, endMs: endMs ?? systemClock.now() });
  if (!skip || result.result === 'failed') return result;
  return {
    ...result,
    ...skip,
    result: 'skipped',
    acknowledgedWrites: null,
    longestDowntimeSeconds: null,
  };
}

/** A client that starts now must be able to write, and not only for a moment. */
async function untilWritable(trial: Trial, clients: Clients): Promise<void> {
  const { timeoutMs } = trial.setting;
  const stop = (message: string) =>
    trial.stop({
      reason: 'writes-fail',
      message,
      evidence: [`the last write ended with ${clients.lastError}`],
    });
  trial.step('check the data');
  if (!(await clients.restart(timeoutMs)))
    await stop('The members are ready again, but a new client cannot write.');
  if (!(await clients.untilWritten(systemClock.now() + WRITABLE_MS, WRITABLE_MS + timeoutMs)))
    await stop('The members are ready again, but they accepted writes only for a moment.');
}

async function judgeDowntime(trial: Trial, { fromMs, toMs }: Gap): Promise<void> {
  const { name, options } = trial.setting;
  const { maxDowntimeMs } = options;
  if (maxDowntimeMs === undefined || STEPS[name].isOutage || toMs - fromMs <= maxDowntimeMs) return;
  const limit = goDurationText(maxDowntimeMs);
  await trial.fail({
    reason: 'downtime',
    message: `No write succeeded for ${toSeconds(toMs - fromMs)}s, and --max-downtime allows ${limit}.`,
    evidence: [`the downtime ended ${momentOf(trial, toMs)}`],
  });
}

async function judgeWrites(trial: Trial, clients: Clients): Promise<readonly Write[]> {
  const total = clients.writes.filter(({ isAcknowledged }) => isAcknowledged).length;
  const answer = await clients.readBack(trial.setting.timeoutMs);
  if ('error' in answer) {
    const message = 'The members accept writes again, but the read command fails.';
    return await trial.stop({ reason: 'read-fails', message, evidence: [answer.error] });
  }
  const { missing } = answer;
  if (missing.length === 0) return missing;
  const lastMs = missing.reduce((last, { atMs }) => Math.max(last, atMs), 0);
  const behindCut = missing.filter(({ isFromCutNode }) => isFromCutNode).length;
  await trial.fail({
    reason: 'lost-writes',
    message: `${missing.length} of ${total} acknowledged writes were lost.`,
    evidence: [
      `missing IDs: ${idRanges(missing)}`,
      `the last of them was acknowledged ${momentOf(trial, lastMs)}`,
      ...(behindCut > 0 ? [`${behindCut} came from a client on the node that was cut off`] : []),
    ],
  });
  return missing;
}

/** A time, by the nearest step. */
function momentOf({ steps, startMs }: Trial, timeMs: number): string {
  const distance = ({ atMs }: { atMs: number }) => Math.abs(timeMs - startMs - atMs);
  const [step] = steps.toSorted((left, right) => distance(left) - distance(right));
  if (!step) return 'before the first fault';
  const side = timeMs - startMs < step.atMs ? 'before' : 'after';
  return `${toSeconds(distance(step))}s ${side} the step "${step.text}"`;
}

function resultOf(
  trial: Trial,
  { lost, endMs }: { lost: readonly Write[] | undefined; endMs: number },
): ScenarioResult {
  const { name, clients, options } = trial.setting;
  const { startMs, failures, notes, steps, memberStates } = trial;
  const writes = (clients?.writes ?? []).filter(({ atMs }) => atMs <= endMs);
  const gap = longestGap(writes, { fromMs: startMs, toMs: endMs });
  const lostIds = new Set(lost?.map(({ id }) => id));
  const outcomeOf = ({ id, isAcknowledged }: Write) => {
    if (lostIds.has(id)) return 'lost';
    return isAcknowledged ? 'acknowledged' : 'failed';
  };
  return {
    name,
    result: failures.length > 0 ? 'failed' : 'passed',
    lostWrites: lost?.length ?? null,
    acknowledgedWrites: clients ? writes.filter((write) => write.isAcknowledged).length : null,
    longestDowntimeSeconds: clients ? toSeconds(gap.toMs - gap.fromMs) : null,
    seconds: toSeconds(systemClock.now() - startMs),
    failures,
    notes,
    rerun: options.rerunCommand(name),
    timeline: {
      durationMs: endMs - startMs,
      steps,
      members: memberStates,
      writes: writes.map((write) => ({
        atMs: Math.max(write.atMs - startMs, 0),
        outcome: outcomeOf(write),
      })),
    },
  };
}
