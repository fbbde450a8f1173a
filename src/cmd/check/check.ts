// `ordinal check`: reads its input, runs the check, and reports it.
import { setMaxListeners } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { selfDeletingFolder } from '../../cluster/host/lifecycle/self-deleting-folder.ts';
import type { Secret } from '../../core/api/generated/types.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { ordinalCommand, quoteForUserShell } from '../../core/shell/printed-commands.ts';
import { canBeHidden, secretsInSecrets } from '../../tools/catalog/plan/hide-secrets.ts';
import { secretsInRequests } from '../../tools/catalog/plan/http-secrets.ts';
import type { CheckOptions } from '../../tools/check/check-options.ts';
import { installerOf, renderingInstaller } from '../../tools/check/cluster/installers.ts';
import {
  reportOf,
  wantedChangesOf,
  withChartSettings,
  type CheckRecord,
} from '../../tools/check/plan/check-report.ts';
import {
  skippedHistory,
  type History,
  type CheckTolerances,
} from '../../tools/check/plan/history.ts';
import { judgeHistory } from '../../tools/check/plan/judge.ts';
import { exitCodeOf, toSeconds, type RunName } from '../../tools/check/plan/report.ts';
import type { HttpEntry } from '../../tools/check/plan/workloads/http-entries.ts';
import { runCheck, type CheckWork } from '../../tools/check/run-check.ts';
import type { ExploreResult } from '../../tools/check/run/explore.ts';
import { secretRedactor } from '../../tools/check/run/run.ts';
import type { Acceptance } from '../../tools/lint/plan/finding.ts';
import { isPlainWord } from '../../tools/lint/plan/without-secrets.ts';
import type { ProcessContextWithFolder } from '../../tools/lint/render/application-source.ts';
import { lintSources } from '../../tools/lint/render/lint-sources.ts';
import { renderSource } from '../../tools/lint/render/render-source.ts';
import { settingsInSecrets } from '../../tools/lint/render/report-secrets.ts';
import {
  allSettings,
  refuseArguments,
  type ApplicationSources,
} from '../../tools/lint/render/resolve-sources.ts';
import { secretTextsOf } from '../../tools/lint/render/secret-texts.ts';
import { writeFindings } from '../../tools/lint/render/write-findings.ts';
import type { LintReport } from '../../tools/lint/report/report.ts';
import { lintText } from '../../tools/lint/report/text.ts';
import { unreadDeclarations } from '../../tools/lint/repository/unread-declarations.ts';
import { errorText } from '../error-text.ts';
import { applyOptionsFile } from '../options-file.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import { chartSettingsFor, printEvidenceGaps } from './chart-advice.ts';
import { argumentsToRepeatRun, type CheckFlags } from './check-flags.ts';
import { parallelClusterEstimator, clusterSourceOf } from './clusters.ts';
import { dryRunStores } from './dry-run.ts';
import { printReport, printStores } from './print-report.ts';
import { showMilestone, showProgress, showResult, showWait } from './progress.ts';
import { readApplication } from './read-application.ts';
import {
  assertWritable,
  httpEntriesFromFile,
  setupPreparationOf,
  workloadOf,
  checkWorkOf,
} from './read-input.ts';
import { readRecord, saveRecord, saveSchedule } from './saved-files.ts';

interface Invocation {
  readonly command: Command;
  readonly flags: CheckFlags;
  readonly tools: ProcessContextWithFolder;
  readonly accepted: readonly Acceptance[];
  readonly limits: CheckTolerances;
  readonly http: readonly HttpEntry[];
  readonly secrets: Set<string>;
}

/** Returns the exit code. */
export async function check(command: Command): Promise<number> {
  const signal = untilInterrupted();
  // Lifts the listener limit, because every wait in every cluster listens to this signal.
  setMaxListeners(0, signal);
  let folder: ReturnType<typeof selfDeletingFolder> | undefined;
  try {
    refuseArguments(command.args);
    const partner = command.parent?.commands.find((candidate) => candidate.name() === 'lint');
    const optionsFile = applyOptionsFile(command, { partner });
    const { file, accepted = [], acceptedInCheck = [] } = optionsFile ?? {};
    if (file !== undefined) warn(`using the options in ${file}`);
    const flags = command.opts<CheckFlags>();
    for (const path of [flags.junit, flags.html, flags.saveHistory])
      if (path !== undefined) assertWritable(path);
    const limits = limitsOf(flags, acceptedInCheck);
    if (flags.fromHistory !== undefined) return judgeAgain(flags.fromHistory, flags, limits);
    folder = selfDeletingFolder();
    const tools = { signal, environment: process.env, folder: folder.path };
    const http = httpEntriesFromFile(optionsFile);
    const passwords = [flags.password, ...http.map(({ credentials }) => credentials.password)];
    const tokens = http.flatMap(({ requests }) => secretsInRequests(requests));
    const secrets = new Set([...passwords.filter((password) => password !== undefined), ...tokens]);
    return await run({ command, flags, tools, accepted, limits, http, secrets }).finally(() =>
      showProgress(''),
    );
  } catch (error) {
    const lines = errorText(signal.aborted ? signal.reason : error).split('\n');
    process.stderr.write(lines.map(terminalLine).join('\n'));
    return signal.aborted ? 130 : 2;
  } finally {
    folder?.remove();
  }
}

/**
 * Judges a saved history again. Limits on this command line replace those that it was recorded
 * with.
 */
function judgeAgain(path: string, flags: CheckFlags, limits: CheckTolerances): number {
  const record = readRecord(path);
  const given = Object.fromEntries(
    Object.entries(limits).filter(([, value]) => value !== undefined),
  );
  const histories = record.histories.map((history) => ({
    ...history,
    comparesFiles: history.comparesFiles && flags.workload !== 'none',
    limits: { ...history.limits, ...given },
  }));
  const report = reportOf(
    { ...record, histories },
    (name) => `ordinal check … --only ${name} --keep`,
  );
  const advised = withChartSettings(report, record.settings ?? {}, quoteForUserShell);
  printReport(advised, flags, { isComplete: true });
  return exitCodeOf(report);
}

const limitsOf = (
  { maxDowntime, maxLoss, notData }: CheckFlags,
  accepted: CheckTolerances['accepted'],
): CheckTolerances => ({
  maxDowntimeMs: maxDowntime,
  maxLossMs: maxLoss,
  notData,
  accepted: accepted?.length ? accepted : undefined,
});

async function run(invocation: Invocation): Promise<number> {
  const { flags, tools, secrets } = invocation;
  const work = checkWorkOf(flags);
  const workload = workloadOf(flags, invocation.http);
  if (!flags.dryRun) showProgress('reading the application');
  const sources = await readApplication(invocation.command, tools);
  if (flags.dryRun) {
    const objects = await renderSource(sources.current, tools);
    printStores(dryRunStores(objects, workload, flags), flags, unreadDeclarations(objects));
    return 0;
  }
  for (const source of [sources.current, sources.previous ?? []].flat()) {
    const objects = source.kind === 'manifests' ? source.objects : [];
    const own = objects.filter((object): object is Secret => object.kind === 'Secret');
    for (const text of [...secretTextsOf(source), ...secretsInSecrets(own)]) secrets.add(text);
  }
  const source = await clusterSourceOf(flags, sources, tools);
  const options = { ...(await optionsOf(invocation, sources)), workload, work };
  const { findings, applications } = await printFindings(invocation, sources);
  const startMs = performance.now();
  const finished: History[] = [];
  const finish = async (outcome: Omit<CheckRecord, 'seconds'>, isComplete: boolean) => {
    const record = { ...outcome, findings, seconds: toSeconds(performance.now() - startMs) };
    const report = reportOf(record, rerunOf(invocation, record));
    const settings = await chartSettingsFor(sources.current, wantedChangesOf(report), tools);
    showProgress('');
    printReport(withChartSettings(report, settings, quoteForUserShell), flags, {
      applications,
      isComplete,
    });
    if (flags.saveHistory !== undefined) saveRecord(flags.saveHistory, { ...record, settings });
    return exitCodeOf(report);
  };
  const onHistory = (history: History) => {
    finished.push(history);
    showResult(judgeHistory(history, ''));
  };
  let found: ExploreResult | undefined;
  const checking = runCheck(source, options, onHistory, (failure) => (found = failure));
  const outcome = await checking.catch(async (error: unknown) => {
    // A report is produced even after an error, so that CI does not show the report of an earlier
    // run. It includes any failure that was found, so that a timeout does not hide it.
    if (found) finished.push(found.history);
    const cause = errorMessage(tools.signal.aborted ? tools.signal.reason : error);
    const skip = { cause, isError: true, isInterrupted: tools.signal.aborted };
    const histories = namesOf(work).map(
      (name) => finished.find((history) => history.name === name) ?? skippedHistory(name, skip),
    );
    await finish({ histories, notes: [], exploration: found?.exploration }, false);
    throw error;
  });
  return await finish(outcome, true);
}

const namesOf = (work: CheckWork): readonly RunName[] =>
  'scenarios' in work ? work.scenarios : ['replay' in work ? 'replay' : 'explore'];

async function optionsOf(
  { flags, tools, limits, secrets }: Invocation,
  { current, previous }: ApplicationSources,
): Promise<Omit<CheckOptions, 'workload'>> {
  return {
    ...tools,
    installer: installerOf(current, previous),
    previous: previous && installerOf(previous),
    rendered: current.kind === 'chart' ? renderingInstaller(current) : undefined,
    setup:
      flags.setup === undefined ? undefined : await setupPreparationOf(flags.setup, flags, tools),
    postInstall: flags.postInstall,
    afterRestart: flags.afterRestart,
    limits,
    timeoutMs: flags.timeout,
    outageMs: flags.outage,
    allowsHostPrograms: flags.images === 'host',
    clustersFor: parallelClusterEstimator(flags),
    keep: flags.keep,
    secrets,
    makeFolder: () => mkdtempSync(join(tools.folder, 'state-')),
    onProgress: showProgress,
    onMilestone: showMilestone,
    onWait: showWait,
    onGaps: (gaps) => printEvidenceGaps(gaps, current, tools),
  };
}

/** Prints the lint findings. They do not affect the verdict, which comes from the scenarios. */
async function printFindings(
  { flags, tools, accepted, secrets }: Invocation,
  sources: ApplicationSources,
): Promise<Pick<LintReport, 'findings' | 'applications'>> {
  // A lint error is only a warning: a chart may need a cluster to be rendered, and any real fault
  // is reported when it is installed.
  const found = await lintSources(sources, tools, accepted).catch((error: unknown) => {
    tools.signal.throwIfAborted();
    showProgress('');
    const problem = secretRedactor(secrets)(errorMessage(error));
    warn(terminalLine(`the rules of \`ordinal lint\` were not applied: ${problem}`));
    return undefined;
  });
  if (!found) return { findings: [] };
  const inSecrets = settingsInSecrets(allSettings(flags), found.change);
  for (const text of inSecrets.filter((secret) => canBeHidden(secret) && !isPlainWord(secret)))
    secrets.add(text);
  const applications = unreadDeclarations(found.change.renders.current);
  const report = {
    ...writeFindings(found, flags),
    ...(applications.length > 0 && { applications }),
  };
  if (report.findings.length + applications.length > 0) {
    showProgress('');
    const stream = flags.output === 'text' ? process.stdout : process.stderr;
    stream.write(`The manifests alone show this (\`ordinal lint\`):\n\n${lintText(report)}\n`);
  }
  return report;
}

/**
 * Returns a function that builds the command for repeating a run. Also saves the failing schedule
 * that `--explore` found, because that command needs the file.
 */
function rerunOf({ command, flags, secrets }: Invocation, { exploration }: CheckRecord) {
  const words = argumentsToRepeatRun(command, secretRedactor(secrets));
  const { seed = flags.seed ?? 0, failure } = exploration ?? {};
  const saved = failure ? saveOrWarn(() => saveSchedule(failure.steps, seed)) : flags.replay;
  return (name: RunName) => {
    const isScenario = name !== 'explore' && name !== 'replay';
    const search = ['--explore', `${(flags.explore ?? 0) / 1000}s`, '--seed', String(seed)];
    const selection = isScenario
      ? ['--only', name]
      : saved === undefined
        ? search
        : ['--replay', saved];
    return ordinalCommand('check', ...words, ...selection, '--keep');
  };
}

function saveOrWarn(save: () => string): string | undefined {
  try {
    return save();
  } catch (error) {
    warn(`the schedule could not be saved: ${errorMessage(error)}`);
    return undefined;
  }
}
