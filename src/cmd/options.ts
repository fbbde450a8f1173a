// The parsers and help texts of options that several commands share.
import { InvalidArgumentError, Option, type Command } from 'commander';
import { DEFAULT_NAME, defaultDataDirectory } from '../cluster/host/directory/data-directory.ts';
import { CLUSTER_NAME } from '../cluster/host/lifecycle/up-options.ts';
import { DEFAULT_VERSION, EMULATED_VERSIONS } from '../core/api/emulated-version.ts';
import { goDurationMs } from '../core/api/meta/go-duration.ts';
import { OPERATOR_NAMES, type OperatorName } from '../core/api/ordinal/operator-names.ts';
import type { SetKindName } from '../operator/install/permissions.ts';

/** Reads a whole number up to `max`. */
export function wholeNumber(max: number) {
  return (text: string): number => {
    const value = Number(text);
    if (/^[0-9]+$/.test(text) && value <= max) return value;
    throw new InvalidArgumentError(`must be a whole number from 0 to ${max}`);
  };
}

/**
 * Parses a non-zero duration into milliseconds. Accepts Go's format and days, such as `1m30s` or
 * `7d`.
 */
export function duration(text: string): number {
  const ms =
    goDurationMs(text.replace(/^(\d+(?:\.\d+)?)d/, (_, days: string) => `${Number(days) * 24}h`)) ??
    0;
  if (ms > 0) return ms;
  throw new InvalidArgumentError('must be a duration such as 15s, 1m30s or 7d');
}

export function durationOption(flag: string, description: string, value: string): Option {
  const option = new Option(`${flag} <duration>`, description);
  return option.argParser(duration).default(duration(value), value);
}

/** Adds the options of commands that reach volumes through helper pods. */
export function addHelperOptions(command: Command): Command {
  const image =
    'image of the helper pods that read and write volumes; it needs GNU tar, or restic for that format';
  const timeout = 'how long to wait for any single step (default: 10m, and 24h for a snapshot)';
  return command
    .option('--image <name>', image, nonEmpty)
    .addOption(new Option('--timeout <duration>', timeout).argParser(duration));
}

/**
 * Reads a path or another text that can't be empty: an empty path would mean the current folder.
 */
export function nonEmpty(text: string): string {
  if (text.trim() !== '') return text;
  throw new InvalidArgumentError('must not be empty');
}

function clusterName(text: string): string {
  if (CLUSTER_NAME.test(text)) return text;
  throw new InvalidArgumentError(
    'must be lower-case letters, digits and -, and start with a letter',
  );
}

export function dataDirOption(): Option {
  const byDefault = defaultDataDirectory(process.env);
  return new Option(
    '--data-dir <dir>',
    `data directory of the cluster (default: ${byDefault}, with -NAME added for --name)`,
  )
    .argParser(nonEmpty)
    .env('ORDINAL_DATA_DIR');
}

export function nameOption(): Option {
  return new Option('--name <name>', `name of the cluster (default: ${DEFAULT_NAME})`)
    .argParser(clusterName)
    .env('ORDINAL_NAME');
}

export function engineOption(description: string): Option {
  return new Option('--in <engine>', description).choices(['docker', 'podman']).env('ORDINAL_IN');
}

export function openshiftOption(): Option {
  return new Option(
    '--openshift',
    'set no user or group IDs in pods, because the cluster assigns them',
  );
}

export function baseImageOption(): Option {
  return new Option(
    '--base-image <name>',
    'base image that provides Node.js (default: node:24-bookworm-slim)',
  )
    .argParser(nonEmpty)
    .env('ORDINAL_BASE_IMAGE');
}

/** The `--output` option of reporting commands. `up` has its own help text. */
export function outputOption(): Option {
  return new Option('-o, --output <format>', 'output format')
    .choices(['text', 'json'])
    .default('text');
}

/** The `--output` option of commands that inspect a cluster, which also offer YAML. */
export function formatOption(): Option {
  return new Option('-o, --output <format>', 'output format')
    .choices(['text', 'json', 'yaml'])
    .default('text');
}

export const KUBECONFIG_HELP = 'kubeconfig file (default: $KUBECONFIG or ~/.kube/config)';

/** Adds kubectl's options for selecting a cluster. */
export function addClusterOptions(command: Command): Command {
  return command
    .option('--kubeconfig <file>', KUBECONFIG_HELP)
    .option('--context <name>', 'kubeconfig context to use (default: the current context)')
    .option('-n, --namespace <name>', "namespace to use (default: the context's namespace)");
}

export function logLevelOption(): Option {
  return new Option('--log-level <level>', 'lowest severity that is logged')
    .choices(['debug', 'info', 'warn', 'error', 'silent'])
    .default('warn')
    .env('ORDINAL_LOG_LEVEL');
}

export function versionOption(): Option {
  return new Option('--emulated-version <version>', 'Kubernetes minor version to emulate')
    .choices(EMULATED_VERSIONS)
    .default(DEFAULT_VERSION)
    .env('ORDINAL_EMULATED_VERSION');
}

/**
 * An option that takes a comma-separated list. If the option is repeated, the lists are joined
 * before `parse` gets them. Any given list replaces the default.
 */
export function listOption(
  flags: string,
  description: string,
  parse: (list: string) => unknown = (list) => list,
): Option {
  const lists: string[] = [];
  return new Option(flags, description).argParser((list) => {
    lists.push(list);
    return parse(lists.join(','));
  });
}

/** Reads `A=true,B=false`. Throws InvalidArgumentError. */
function parseFeatureGates(text: string): Record<string, boolean> {
  const gates: Record<string, boolean> = {};
  for (const entry of text.split(',').filter((part) => part.trim() !== '')) {
    const match = /^\s*([A-Za-z][A-Za-z0-9]*)=(true|false)\s*$/.exec(entry);
    if (!match?.[1]) {
      throw new InvalidArgumentError(`"${entry}" is not of the form Gate=true|false`);
    }
    gates[match[1]] = match[2] === 'true';
  }
  return gates;
}

export function gatesOption(): Option {
  return listOption(
    '--feature-gates <gates>',
    'comma-separated feature gates, such as Gate=true,Other=false',
    parseFeatureGates,
  )
    .default({}, 'those of the emulated version')
    .env('ORDINAL_FEATURE_GATES');
}

/**
 * Reads a boolean option. Commander treats any value of its environment variable as true, even
 * `false`.
 */
export function isFlagEnabled(command: Command, name: string): boolean {
  const option = command.options.find((candidate) => candidate.attributeName() === name);
  const isByVariable = command.getOptionValueSource(name) === 'env';
  const text = isByVariable ? (process.env[option?.envVar ?? ''] ?? '') : 'true';
  return command.getOptionValue(name) === true && !/^(|0|no|off|false)$/i.test(text);
}

const SET_KINDS = ['statefulset', 'ordinalset'] as const;

export function operatorsOption(): Option {
  const parse = (text: string): OperatorName[] => {
    const names = text.split(',').map((name) => name.trim().toLowerCase());
    const known = OPERATOR_NAMES.filter((name) => names.includes(name));
    if (known.length === new Set(names).size) return known;
    throw new InvalidArgumentError(
      `must be a comma-separated list of ${OPERATOR_NAMES.join(', ')}`,
    );
  };
  const description = `comma-separated database operators to include: ${OPERATOR_NAMES.join(', ')}`;
  return listOption('--with <operators>', description, parse);
}

export function kindsOption(byDefault: readonly SetKindName[]): Option {
  const parse = (text: string): SetKindName[] => {
    const kinds = text.split(',').map((kind) => kind.trim().toLowerCase().replace(/s$/, ''));
    const known = SET_KINDS.filter((kind) => kinds.includes(kind));
    if (known.length === new Set(kinds).size) return known;
    throw new InvalidArgumentError(`must be a comma-separated list of ${SET_KINDS.join(', ')}`);
  };
  return listOption(
    '--kinds <kinds>',
    `comma-separated kinds that the controller manages: ${SET_KINDS.join(', ')}`,
    parse,
  ).default(byDefault, byDefault.join());
}

/** Collects the values of an option that may be given several times. */
export const repeatable = (text: string, earlier: readonly string[] = []) => [
  ...earlier,
  nonEmpty(text),
];
