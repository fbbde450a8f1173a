// `ordinal check`: shows the progress, prints the report and writes its files.
import { writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { goDurationText } from '../../api/meta/go-duration.ts';
import { terminalLine } from '../../base/terminal-text.ts';
import { exitCodeOf, type CheckReport, type ScenarioResult } from '../../check/plan/report.ts';
import { htmlReport } from '../../check/report/html.ts';
import { junitReport } from '../../check/report/junit.ts';
import { conclusionOf, detailsText, summaryRows } from '../../check/report/text.ts';
import { incompleteReport, runCheck } from '../../check/run-check.ts';
import { throwAwayClusters } from '../../check/throw-away-clusters.ts';
import { tiedFolder } from '../../host/lifecycle/tied-folder.ts';
import { IS_LINUX } from '../../host/process/known-process.ts';
import { ordinalCommand } from '../../host/shell/printed-commands.ts';
import { errorText } from '../command-line.ts';
import { textTable } from '../text-table.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import { applyOptionsFile } from './options-file.ts';
import { showProgress, showResult } from './progress.ts';
import { readInput, refuseArguments, type CheckFlags } from './read-input.ts';

const NOT_IN_RERUN = ['only', 'skip', 'keep', 'output', 'junit', 'html'];
const DURATIONS = ['max-downtime', 'timeout', 'outage'];

/** Returns the exit code. */
export async function check(command: Command): Promise<number> {
  const signal = untilInterrupted();
  try {
    refuseArguments(command.args);
    const file = applyOptionsFile(command);
    if (file !== undefined) warn(`using the options in ${file}`);
    const flags = command.opts<CheckFlags>();
    const report = await run(command, flags, signal).finally(() => showProgress(''));
    if (flags.output === 'text') process.stdout.write(textOf(report));
    writeReports(report, flags);
    return exitCodeOf(report);
  } catch (error) {
    const lines = errorText(signal.aborted ? signal.reason : error).split('\n');
    process.stderr.write(lines.map(terminalLine).join('\n'));
    return signal.aborted ? 130 : 2;
  }
}

async function run(command: Command, flags: CheckFlags, signal: AbortSignal) {
  const tools = { signal, environment: process.env };
  const input = await readInput(flags, tools);
  const upOptions = Object.entries({
    images: flags.images,
    in: flags.in,
    'base-image': flags.baseImage,
  })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name}=${value}`);
  const folder = tiedFolder();
  const source = throwAwayClusters({
    nodes: flags.nodes ?? 3,
    upOptions,
    isInContainer: flags.in !== undefined || !IS_LINUX,
    folder: folder.path,
    signal,
  });
  const options = {
    ...input,
    ...tools,
    clientImage: flags.clientImage,
    maxDowntimeMs: flags.maxDowntime,
    timeoutMs: flags.timeout,
    outageMs: flags.outage,
    notData: flags.notData,
    keep: flags.keep,
    rerunCommand: (name: string) =>
      ordinalCommand('check', ...givenWords(command), '--only', name, '--keep'),
    onProgress: showProgress,
  };
  const finished: ScenarioResult[] = [];
  try {
    return await runCheck(source, options, (result) => {
      finished.push(result);
      showResult(result);
    });
  } catch (error) {
    // CI must not show the report of an earlier run, and a timeout must not hide a failure.
    const report = incompleteReport(signal.aborted ? signal.reason : error, finished, options);
    showProgress('');
    if (flags.output === 'text') process.stdout.write(detailsText(report));
    writeReports(report, flags);
    throw error;
  } finally {
    folder.remove();
  }
}

function writeReports(report: CheckReport, { output, junit, html }: CheckFlags): void {
  if (output === 'json') process.stdout.write(jsonOf(report));
  if (junit !== undefined) writeFileSync(junit, junitReport(report));
  if (html !== undefined) writeFileSync(html, htmlReport(report));
}

/** The flags of the command line. Those of the options file are read from it again. */
function givenWords(command: Command): string[] {
  return command.options.flatMap((option) => {
    const [name, attribute] = [option.name(), option.attributeName()];
    if (command.getOptionValueSource(attribute) !== 'cli' || NOT_IN_RERUN.includes(name)) return [];
    const flag = option.short ?? `--${name}`;
    const value = command.getOptionValue(attribute) as string | number | string[];
    if (option.isBoolean()) return [flag];
    if (DURATIONS.includes(name)) return [flag, goDurationText(Number(value))];
    return [value].flat().flatMap((one) => [flag, String(one)]);
  });
}

function textOf(report: CheckReport): string {
  return `\n${detailsText(report)}${textTable(summaryRows(report))}\n${conclusionOf(report)}\n`;
}

/** The timelines have an entry for each write, so they are only in the page. */
function jsonOf(report: CheckReport): string {
  const scenarios = report.scenarios.map((scenario) => ({ ...scenario, timeline: undefined }));
  return `${JSON.stringify({ ...report, scenarios }, null, 2)}\n`;
}
