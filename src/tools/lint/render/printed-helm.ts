// The arguments with which printed commands name the user's application, its values and its
// cluster.
import { statSync } from 'node:fs';
import { commandOf, type Command } from '../../../core/base/pure/command.ts';
import {
  commandWriter,
  clusterArguments,
  type WriterOptions,
} from '../../../core/shell/command-writer.ts';
import { withoutLogin } from '../../catalog/plan/hide-secrets.ts';
import { UNKNOWN_REVISION } from '../report/report.ts';
import { lacksDependencies } from './chart-dependencies.ts';
import { isLocalChart, remoteName } from './locate-chart.ts';
import { previousValuesOf, type ApplicationFlags, type ValueFlags } from './resolve-sources.ts';
import { csvField } from './run-helm.ts';
import { hasSecretSetting } from './secret-texts.ts';
import { isUrl } from './values-files.ts';

export type PrintedCommandFlags = ApplicationFlags &
  Omit<WriterOptions, 'namespace'> & {
    /** The application comes from a repository, which is read with the next three options. */
    readonly app?: string | undefined;
    readonly since?: string | undefined;
    readonly offline?: boolean | undefined;
    readonly allowExec?: boolean | undefined;
    /** The upgrade starts from the values of the installed release. */
    readonly reusesValues?: boolean;
    /** Whether a `--set` must not be printed. */
    readonly isSecret?: (setting: string) => boolean;
  };

export interface UpgradeDetails {
  /** Extra values files, which follow the user's values. */
  readonly valuesFiles: readonly string[];
  /** The version of the chart that was examined. */
  readonly chartVersion: string | undefined;
  readonly usesPlainHttp: boolean;
  readonly postRenderer?: readonly string[] | undefined;
}

/**
 * Returns the command that performs the examined upgrade. Undefined if no printable command would
 * do exactly that.
 */
export function upgradeCommand(
  flags: PrintedCommandFlags,
  details: UpgradeDetails,
): string | undefined {
  const { chart, release = 'check', namespace } = flags;
  if (chart === undefined) return applyCommand(flags);
  const hasOwnValues = previousValuesOf(flags) !== undefined;
  const isHiding = hasUnprintedValues(flags, flags);
  // Hidden values cannot be printed, so the command must reuse them from the release. That works
  // only if the release already has them.
  if (isHiding && (hasOwnValues || flags.reusesValues)) return undefined;
  const values = valueArguments({ ...flags, values: flags.values?.map(csvField) }, flags);
  const words = [
    release,
    ...chartWords({ ...flags, chart }, details),
    ...optionArguments({ '-n': namespace }),
    ...(isHiding || flags.reusesValues ? ['--reset-then-reuse-values'] : []),
    // Without `--reset-values`, Helm would reuse the release's values if the given values file is
    // empty.
    ...(hasOwnValues ? ['--reset-values'] : []),
    ...values,
    ...optionArguments({ '--values': details.valuesFiles }),
    ...(details.postRenderer ?? []),
  ];
  return writeCommand(commandOf('helm', 'upgrade', ...words), flags);
}

function chartWords(
  flags: PrintedCommandFlags & { chart: string },
  details: UpgradeDetails,
): string[] {
  const { chart, version } = flags;
  if (isLocalChart(flags))
    return [chart, ...(lacksDependencies(chart) ? ['--dependency-update'] : [])];
  const { name, repo } = remoteName(flags);
  // Pin the version that was examined, because the latest version may have changed by the time the
  // command runs.
  const isPinned = /^https?:|:[^/]*$/.test(name);
  const exact = isPinned ? version : (details.chartVersion ?? version);
  return [
    withoutLogin(name),
    ...optionArguments({ '--version': exact, '--repo': repo }),
    ...(details.usesPlainHttp ? ['--plain-http'] : []),
  ];
}

export const selectsRepositoryApplication = (flags: PrintedCommandFlags): boolean =>
  flags.app !== undefined && flags.chart === undefined && manifestArguments(flags).length === 0;

function applyCommand(flags: PrintedCommandFlags): string | undefined {
  if (selectsRepositoryApplication(flags)) return undefined;
  if (flags.filename?.some((path) => !isRepeatable(path))) return undefined;
  const place = optionArguments({ '-n': flags.namespace });
  return writeCommand(commandOf('kubectl', 'apply', ...manifestArguments(flags), ...place), flags);
}

/** `revision` is that of the installed release. */
export function rollbackCommand(flags: PrintedCommandFlags, revision?: number): string | undefined {
  const { chart, release = 'check', namespace, previous, kustomize } = flags;
  if (chart === undefined) {
    if (previous === undefined) return undefined;
    return applyCommand({
      ...flags,
      ...(kustomize ? { kustomize: previous } : { filename: [previous] }),
    });
  }
  const words = [
    release,
    // Always name a revision. Otherwise Helm rolls back to the second-to-last one, which may be the
    // failed upgrade.
    String(revision ?? UNKNOWN_REVISION),
    ...optionArguments({ '-n': namespace }),
  ];
  return writeCommand(commandOf('helm', 'rollback', ...words), flags);
}

export function manifestArguments({
  filename,
  recursive,
  kustomize,
}: PrintedCommandFlags): string[] {
  return [...optionArguments({ '-f': filename, '-k': kustomize }), ...(recursive ? ['-R'] : [])];
}

/** Omits passwords, and pipes, which cannot be read again. `prefix` starts each option. */
export function valueArguments(
  given: ValueFlags,
  flags: PrintedCommandFlags,
  prefix = '--',
): string[] {
  const { values, set, setString, setFile } = given;
  const isShown = (setting: string) => !isHidden(setting, given, flags);
  return optionArguments({
    [`${prefix}values`]: values?.filter(isRepeatable),
    [`${prefix}set`]: set?.filter(isShown),
    [`${prefix}set-string`]: setString?.filter(isShown),
    [`${prefix}set-file`]: setFile?.filter(namesRepeatableFiles),
  });
}

function isHidden(
  setting: string,
  { set = [], setString = [] }: ValueFlags,
  flags: PrintedCommandFlags,
) {
  // The name and the value of an environment variable may be given in two options.
  const isVariable = /\]\.(name|value)=/.test(setting) && hasSecretSetting([...set, ...setString]);
  return hasSecretSetting([setting]) || isVariable || flags.isSecret?.(setting) === true;
}

export function hasUnprintedValues(given: ValueFlags, flags: PrintedCommandFlags): boolean {
  const { values = [], set = [], setString = [], setFile = [] } = given;
  return (
    [...set, ...setString].some((setting) => isHidden(setting, given, flags)) ||
    !values.every(isRepeatable) ||
    !setFile.every(namesRepeatableFiles)
  );
}

const namesRepeatableFiles = (setting: string) =>
  setting.split(',').every((pair) => isRepeatable(pair.slice(pair.indexOf('=') + 1)));

function isRepeatable(path: string): boolean {
  if (path === '/dev/null') return true;
  if (path === '-' || /^\/(dev|proc)\//.test(path)) return false;
  return isUrl(path) || statSync(path, { throwIfNoEntry: false })?.isFIFO() !== true;
}

/** Reports have the options for the cluster at the end of a command. */
export function writeCommand({ program, args }: Command, flags: PrintedCommandFlags): string {
  const command = commandOf(program, ...args, ...clusterArguments(flags, program));
  return writerOf(flags).command(command);
}

/** Only a report for the terminal depends on whether this machine has kubectl. */
export const writerOf = (flags: PrintedCommandFlags) => commandWriter({ output: 'json', ...flags });

export function optionArguments(options: Record<string, string | readonly string[] | undefined>) {
  return Object.entries(options).flatMap(([flag, values = []]) =>
    [values].flat().flatMap((value) => [flag, withoutLogin(value)]),
  );
}
