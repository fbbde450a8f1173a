// Reads the options of `ordinal check` and `ordinal lint` from a file. Its keys are the names of
// the flags, and each value passes through the flag's own parser.
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import type { Command, Option } from 'commander';
import type { Json } from '../core/api/meta/object.ts';
import { errorMessage, type OrdinalError } from '../core/base/errors.ts';
import { inputError } from '../tools/lint/render/application-source.ts';
import { OPTIONS_FILE } from '../tools/lint/render/resolve-sources.ts';
import { readYamlMapping } from '../core/user-files/user-file.ts';
import { isUrl } from '../tools/lint/render/values-files.ts';
import { acceptancesOf, type Acceptances } from './acceptances.ts';

export interface OptionsFile extends Acceptances {
  readonly file: string;
  /** The workloads over HTTP of `check`, which reads them itself. */
  readonly http: Json;
}

const FILE_MIB_MAX = 1;

const PATHS = new Set([
  'filename',
  'kustomize',
  'values',
  'previousValues',
  'junit',
  'html',
  'replay',
  'saveHistory',
  'fromHistory',
]);
/** These may also name a remote chart or a command. */
const MAYBE_PATHS = new Set(['chart', 'previous', 'setup']);
const LISTS = new Set([
  'filename',
  'values',
  'set',
  'setString',
  'setFile',
  'previousValues',
  'previousSet',
  'previousSetString',
  'previousSetFile',
  'apiVersions',
  'only',
  'skip',
  'notData',
]);
/** These have the form `KEY=FILE`. */
const FILE_SETTINGS = new Set(['setFile', 'previousSetFile']);
/** A file of a repository must not lead to a user's cluster, allow programs, or choose the base. */
const ONLY_AS_FLAG = new Set(['context', 'kubeconfig', 'allowClusterScoped', 'allowExec', 'since']);
/** `check` reads the same file, and does not have this option. */
const ONLY_OF_LINT = 'all';
const VERSIONS = new Set(['version', 'previousVersion', 'kubeVersion']);
/** A flag of one of these groups replaces the whole group in the file. */
const ALTERNATIVES = [
  ['filename', 'kustomize', 'chart', 'app'],
  ['workload', 'write'],
  ['workload', 'read'],
  ['only', 'skip', 'explore', 'replay'],
];

/**
 * Sets the options that the command line has not given. Keys that are only options of `other`, a
 * command that reads the same file, are ignored. Returns undefined if there is no file.
 * `ofRepository` is the file at the root of a repository, which cannot name another input.
 */
export function applyOptionsFile(
  command: Command,
  other?: Command,
  ofRepository?: string,
): OptionsFile | undefined {
  const content = readOptionsFile(
    ofRepository ?? (command.getOptionValue('config') as string | undefined),
  );
  if (!content) return undefined;
  const { options, ...entries } = content;
  const { file } = entries;
  const isOnCommandLine = (name: string) => command.getOptionValueSource(name) === 'cli';
  for (const [key, value] of Object.entries(options)) {
    const option = optionNamed(key, command);
    if (!option && other && optionNamed(key, other)) continue;
    if (!option) throw invalid(file, `unknown option "${key}"`);
    const name = option.attributeName();
    if (ONLY_AS_FLAG.has(name) || name === ONLY_OF_LINT)
      throw invalid(file, `${key} must be given on the command line`);
    const group = [name, ...ALTERNATIVES.filter((names) => names.includes(name)).flat()];
    // --since asks for the repository, whatever input the file names.
    if (name !== 'app' && group.includes('app')) group.push('since');
    if (ofRepository !== undefined && group.includes('app')) continue;
    if (value === null || group.some(isOnCommandLine)) continue;
    try {
      command.setOptionValueWithSource(name, parse(option, value, dirname(file)), 'config');
    } catch (error) {
      const problem = errorMessage(error).replace(/^Allowed choices are/, 'must be one of');
      throw invalid(file, `${key} ${problem}`);
    }
  }
  return entries;
}

export const readAcceptances = (given?: string) => readOptionsFile(given)?.accepted ?? [];

export function readOptionsFile(given: string | undefined) {
  const file = given ?? (existsSync(OPTIONS_FILE) ? OPTIONS_FILE : undefined);
  if (file === undefined) return undefined;
  const {
    accept = null,
    http = null,
    ...options
  } = readYamlMapping({
    path: file,
    name: file,
    mibMax: FILE_MIB_MAX,
    code: 'ORD_CHECK_INPUT',
  });
  return { file, options, http, ...acceptancesOf(accept, file) };
}

function optionNamed(key: string, { options }: Command): Option | undefined {
  return options.find(
    (one) => one.name() !== 'config' && [one.name(), one.attributeName()].includes(key),
  );
}

function parse(option: Option, value: Json, folder: string): unknown {
  const name = option.attributeName();
  if (option.isBoolean()) {
    if (typeof value === 'boolean') return value;
    throw new Error('must be true or false');
  }
  const items = Array.isArray(value) && LISTS.has(name) ? value : [value];
  return items.reduce<unknown>((earlier, item) => {
    // YAML reads the version 1.10 as the number 1.1.
    if (typeof item === 'object' || (VERSIONS.has(name) && typeof item !== 'string')) {
      throw new Error('must be text; put it in quotes');
    }
    const text = String(item);
    const placed = (path: string) =>
      isAbsolute(path) || path === '-' || isUrl(path) ? path : join(folder, path);
    const isPath = PATHS.has(name) || (MAYBE_PATHS.has(name) && existsSync(placed(text)));
    const other = FILE_SETTINGS.has(name) ? text.replaceAll(/(?<==)[^,]+/g, placed) : text;
    const argument = isPath ? placed(text) : other;
    return option.parseArg ? option.parseArg(argument, earlier) : argument;
  }, undefined);
}

function invalid(file: string, problem: string): OrdinalError {
  const action = 'its keys are `accept`, `http` and the options in `ordinal check --help`';
  return inputError(`${file}: ${problem}`, action);
}
