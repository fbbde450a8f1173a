// `ordinal check`: runs each scenario on a cluster of its own, and collects the results.
import { systemClock } from '../base/clock.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import type { CheckOptions } from './check-options.ts';
import type { ClusterSource } from './checked-cluster.ts';
import { labelOf } from './plan/application-state.ts';
import { toSeconds, type CheckReport, type ScenarioResult } from './plan/report.ts';
import { Preparer } from './prepare-cluster.ts';
import { runScenario } from './run-scenario.ts';

/** Throws OrdinalError if the application cannot be checked at all. */
export async function runCheck(
  source: ClusterSource,
  options: CheckOptions,
  onResult: (result: ScenarioResult) => void = () => {},
): Promise<CheckReport> {
  const startMs = systemClock.now();
  const preparer = new Preparer(source, options);
  const scenarios: ScenarioResult[] = [];
  const sets = new Set<string>();
  const deafSets = new Set<string>();
  let kept: string | undefined;
  const keep = async () => {
    if (!options.keep || kept !== undefined || options.signal.aborted) return;
    kept = await preparer.cluster?.keep?.();
    if (kept !== undefined) preparer.cluster = undefined;
  };
  const run = async (name: ScenarioResult['name']) => {
    const installer = (name === 'upgrade' && options.previous) || options.installer;
    const prepared = await preparer.prepare(installer);
    try {
      for (const set of (await prepared.application.read()).sets) sets.add(labelOf(set));
      const timeoutMs = preparer.recoveryMs;
      const result = await runScenario({ ...prepared, name, options, timeoutMs, deafSets });
      if (result.result === 'failed' || name === options.scenarios.at(-1)) {
        // A cluster that is kept should not be written to any more.
        if (options.keep) await prepared.clients?.stop().catch(() => {});
        await keep();
      }
      return result;
    } finally {
      prepared.clients?.close();
    }
  };
  try {
    for (const name of options.scenarios) {
      const result = await run(name).catch((error: unknown) => {
        if (scenarios.length === 0 || options.signal.aborted) throw error;
        return notRun(name, errorMessage(error), options);
      });
      scenarios.push(result);
      onResult(result);
    }
  } catch (error) {
    await keep();
    if (kept === undefined || !(error instanceof OrdinalError)) throw error;
    throw new OrdinalError(error.code, `${error.message}\n${kept}`, { cause: error });
  } finally {
    await preparer.stop();
  }
  return {
    sets: [...sets],
    hasWorkload: options.workload !== undefined,
    scenarios,
    notes: [...preparer.notes, ...(kept === undefined ? [] : [kept])],
    seconds: toSeconds(systemClock.now() - startMs),
  };
}

/** The report of a check that an error or an interruption has ended. */
export function incompleteReport(
  error: unknown,
  finished: readonly ScenarioResult[],
  options: CheckOptions,
): CheckReport {
  const rest = options.scenarios.slice(finished.length);
  return {
    sets: [],
    hasWorkload: options.workload !== undefined,
    scenarios: [...finished, ...rest.map((name) => notRun(name, errorMessage(error), options))],
    notes: [],
    seconds: toSeconds(1000 * finished.reduce((sum, { seconds }) => sum + seconds, 0)),
  };
}

function notRun(
  name: ScenarioResult['name'],
  cause: string,
  options: CheckOptions,
): ScenarioResult {
  return {
    name,
    result: 'skipped',
    skipReason: cause,
    isError: true,
    lostWrites: null,
    acknowledgedWrites: null,
    longestDowntimeSeconds: null,
    seconds: 0,
    failures: [],
    notes: [],
    rerun: options.rerunCommand(name),
    timeline: { durationMs: 0, steps: [], members: [], writes: [] },
  };
}
