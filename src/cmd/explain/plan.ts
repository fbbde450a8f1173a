// `ordinal plan`: says what applying manifests would do, before anything is applied.
import type { Command } from 'commander';
import { stringify } from 'yaml';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { selfDeletingFolder } from '../../cluster/host/lifecycle/self-deleting-folder.ts';
import { systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { columnsOf, linesText } from '../../core/base/wrap-text.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { inSharedPhase } from '../../core/client/shared-lists.ts';
import { isInvalid, lintForPlan } from '../../tools/apply/lint-for-plan.ts';
import { forecast } from '../../tools/explain/forecast.ts';
import { publishedForecast, type Forecast } from '../../tools/explain/published.ts';
import { stepWriter } from '../../tools/explain/write-step.ts';
import type { Acceptance } from '../../tools/lint/plan/finding.ts';
import { inputError } from '../../tools/lint/render/application-source.ts';
import {
  buildKustomization,
  hasValues,
  readFilesBesideOptions,
  type ApplicationFlags,
} from '../../tools/lint/render/resolve-sources.ts';
import { writeFindings } from '../../tools/lint/render/write-findings.ts';
import type { WrittenFinding } from '../../tools/lint/report/report.ts';
import { lintText } from '../../tools/lint/report/text.ts';
import { unreadDeclarations } from '../../tools/lint/repository/unread-declarations.ts';
import { onlyFileOf } from '../apply/given-manifests.ts';
import { applyOptionsFile } from '../options-file.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import { forecastText } from './forecast-text.ts';
import { forecastOperatorObjects } from './foresee.ts';
import { removedObjectLine, planRelease, type RemovedObject } from './plan-release.ts';

interface PlanCommandOptions extends ClusterOptions, Omit<ApplicationFlags, 'namespace'> {
  readonly output: 'text' | 'json' | 'yaml';
}

/**
 * Resolves with the exit code: 0 if nothing would change, 2 if something would, and 1 if the
 * manifests are invalid.
 */
export async function runPlan(command: Command): Promise<number> {
  const fromFile = applyOptionsFile(command);
  if (fromFile) warn(`using the options in ${fromFile.file}`);
  const flags = command.opts<PlanCommandOptions>();
  const { forecasts, leaving, result, namespace } = await planOf(flags, fromFile?.accepted ?? []);
  const published = forecasts.map(publishedForecast);
  const reusesValues = flags.release !== undefined;
  const written = result && writeFindings(result, { ...flags, namespace, reusesValues });
  const report = written && { ...written, findings: causedFirst(written.findings) };
  const entries = withFindings([...published, ...leaving], report?.findings ?? []);
  const hasFindings = report && report.findings.length + report.accepted.length > 0;
  const columns = columnsOf(process.stdout);
  const text = {
    json: () => `${JSON.stringify(entries, null, 2)}\n`,
    yaml: () => stringify(entries),
    text: () =>
      [
        forecastText(published),
        linesText(leaving.map(removedObjectLine), columns),
        hasFindings ? `\n${lintText(report, {}, columns)}` : '',
      ].join(''),
  }[flags.output]();
  await new Promise<void>((resolve) => process.stdout.write(text, () => resolve()));
  if (forecasts.some(isInvalid)) return 1;
  return leaving.length === 0 && forecasts.every(({ change }) => change === 'none') ? 0 : 2;
}

const causedFirst = (findings: readonly WrittenFinding[]) =>
  findings.toSorted((one, other) => Number(!!one.unchanged) - Number(!!other.unchanged));

async function planOf(flags: PlanCommandOptions, accepted: readonly Acceptance[]) {
  const manifests = await manifestsOf(flags);
  for (const { name, reason } of unreadDeclarations(manifests ?? [])) {
    warn(terminalLine(`${name} is not examined: ${reason}`));
  }
  const cluster = inSharedPhase(openCluster(flags));
  const { client, namespace } = cluster;
  const writeStep = stepWriter(flags, onlyFileOf(flags.filename));
  const options = { clock: systemClock, namespace, writeStep, foresee: forecastOperatorObjects };
  if (!manifests)
    return { ...(await planRelease(flags, { cluster, accepted, options })), namespace };
  const forecasts = await forecast(client, manifests, options);
  const result = await lintForPlan(manifests, {
    cluster,
    accepted,
    forecasts,
    isForReaders: flags.output === 'text',
    warn: (problem) => warn(terminalLine(problem)),
  });
  return { forecasts, leaving: [], result, namespace };
}

/** Reads the manifests of `-f` or `-k`. Undefined for the upgrade of a Helm release. */
async function manifestsOf(flags: PlanCommandOptions) {
  const { filename, kustomize, release, chart } = flags;
  const inputs = [filename, kustomize].filter(Boolean).length;
  if (inputs === 0 && release !== undefined && chart !== undefined) return undefined;
  if (inputs !== 1 || (release ?? chart) !== undefined || hasValues(flags)) {
    throw inputError('specify either -f, -k, or --release with --chart and its values');
  }
  const manifests = filename
    ? readFilesBesideOptions(filename, flags).flatMap(({ objects }) => objects)
    : await built(kustomize ?? '');
  if (manifests.length > 0) return manifests;
  const action = 'pass files, directories or - (standard input) with -f';
  throw new OrdinalError('ORD_MANIFEST', 'no manifests were found', { action });
}

async function built(kustomization: string) {
  const folder = selfDeletingFolder();
  const tools = { signal: untilInterrupted(), environment: process.env, folder: folder.path };
  return await buildKustomization(kustomization, tools).finally(() => folder.remove());
}

/**
 * Attaches each finding to its object's entry, so that the output stays a list of objects. An
 * object without an entry, such as a hook, gets a new one.
 */
function withFindings(
  entries: readonly (Forecast | RemovedObject)[],
  all: readonly WrittenFinding[],
): object[] {
  const keyOf = ({ object, namespace }: Pick<Forecast, 'object' | 'namespace'>) =>
    `${namespace}/${object.toLowerCase()}`;
  const known = new Set(entries.map(keyOf));
  const others = new Map(
    all
      .filter((finding) => !known.has(keyOf(finding)))
      .map(({ object, namespace }) => ({ object, ...(namespace && { namespace }) }))
      .map((name) => [keyOf(name), { ...name, change: 'none', fields: [] }]),
  );
  return [...entries, ...others.values()].map((entry) => {
    const findings = all.filter((finding) => keyOf(finding) === keyOf(entry));
    return findings.length > 0 ? { ...entry, findings } : entry;
  });
}
