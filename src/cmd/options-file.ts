// Applies the options file to a command. Its keys are the names of the flags, and each value passes
// through the flag's own parser.
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import type { Command, Option } from 'commander';
import { isJsonObject, type Json, type JsonObject } from '../core/api/meta/object.ts';
import { parseYaml } from '../core/api/meta/parse-yaml.ts';
import { splitDocuments } from '../core/api/meta/yaml-documents.ts';
import { errorMessage } from '../core/base/errors.ts';
import { terminalLine } from '../core/base/terminal-text.ts';
import { readUserFile, readYamlMapping } from '../core/user-files/user-file.ts';
import { inputError } from '../tools/lint/render/application-source.ts';
import { optionsFileIn } from '../tools/lint/render/options-file-names.ts';
import { isUrl } from '../tools/lint/render/values-files.ts';
import { acceptancesOf, type Acceptances } from './acceptances.ts';
import { warn } from './until-interrupted.ts';

export interface OptionsFile extends Acceptances {
  readonly file: string;
  /** The `http` key, which defines the HTTP workloads of `check`. That command parses it itself. */
  readonly http: Json;
}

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
/**
 * Options that count as paths only if the file exists, because they may also name a remote chart or
 * a command.
 */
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
/**
 * Options that only the command line may set. A file in a repository must not select the user's
 * cluster, allow programs to run, or choose the base commit.
 */
const ONLY_AS_FLAG = new Set(['context', 'kubeconfig', 'allowClusterScoped', 'allowExec', 'since']);
const VERSIONS = new Set(['version', 'previousVersion', 'kubeVersion']);
/**
 * Groups of mutually exclusive options. A flag overrides its whole group in the file, and a key in
 * a command's section overrides its group at the top level.
 */
const ALTERNATIVES = [
  ['filename', 'kustomize', 'chart', 'app'],
  ['workload', 'write'],
  ['workload', 'read'],
  ['only', 'skip', 'explore', 'replay'],
  ['namespace', 'allNamespaces'],
];

type Entry = [key: string, value: Json];

interface Reading {
  /**
   * The command with which this one shares the file's top-level options. `audit` and `plan` have no
   * partner and ignore those options, because the `namespace` of a chart must not narrow an audit.
   */
  readonly partner?: Command | undefined;
  /**
   * The path of the options file at the root of a repository. Such a file may not specify another
   * input.
   */
  readonly ofRepository?: string | undefined;
}

/** Sets the options that the command line has not given. Returns undefined if there is no file. */
export function applyOptionsFile(command: Command, reading: Reading = {}): OptionsFile | undefined {
  const given = reading.ofRepository ?? (command.getOptionValue('config') as string | undefined);
  const file = given ?? optionsFileIn('.');
  if (file === undefined) return undefined;
  const { top, own } = readSections(file, command.name());
  const isOption = ([key]: Entry) =>
    key !== 'accept' && !(key === 'http' && command.name() === 'check');
  const shared = Object.entries(top).filter(isOption);
  const unused = shared.filter((entry) => isForOthers(entry, command, reading.partner));
  if (unused.length > 0) {
    const keys = unused.map(([key]) => key).join(', ');
    warnAbout(
      file,
      `${command.name()} does not use these keys at the top: ${keys}; move each into the section of its command`,
    );
  }
  const levels = [
    Object.entries(own).filter(isOption),
    shared.filter((entry) => !unused.includes(entry)),
  ];
  setOptions(command, levels, { ...reading, file });
  const accept = [own['accept'] ?? [], top['accept'] ?? []].flat();
  return { file, http: own['http'] ?? top['http'] ?? null, ...acceptancesOf(accept, file) };
}

/**
 * True if an entry of the options file is meant for another command, because only that command
 * knows the key or accepts the value, as with `output: sarif`.
 */
function isForOthers([key, value]: Entry, command: Command, partner: Command | undefined): boolean {
  if (!partner || key === 'http') return true;
  const own = optionNamed(key, command);
  const other = optionNamed(key, partner);
  const offers = ({ argChoices = [] }: Option) => argChoices.some((choice) => choice === value);
  return other !== undefined && (!own || (offers(other) && !offers(own)));
}

/**
 * Sets options from `levels`. The command line takes precedence, and then each level over the later
 * ones.
 */
function setOptions(
  command: Command,
  levels: readonly Entry[][],
  { file, ofRepository }: Reading & { readonly file: string },
): void {
  const invalid = (problem: string) =>
    inputError(
      `${file}: ${problem}`,
      `see \`ordinal ${command.name()} --help\`; an option of another command belongs in its section: lint, check, audit or plan`,
    );
  const taken = new Set<string | undefined>();
  const isTaken = (name: string) => taken.has(name) || command.getOptionValueSource(name) === 'cli';
  for (const entries of levels) {
    for (const [key, value] of entries) {
      const option = optionNamed(key, command);
      if (!option) throw invalid(`unknown option "${key}"`);
      const name = option.attributeName();
      if (ONLY_AS_FLAG.has(name)) throw invalid(`${key} must be given on the command line`);
      const group = [name, ...ALTERNATIVES.filter((names) => names.includes(name)).flat()];
      // `--since` selects the repository as the input, so it overrides any input that the file
      // names.
      if (name !== 'app' && group.includes('app')) group.push('since');
      if (value === null || group.some(isTaken)) continue;
      if (ofRepository !== undefined && group.includes('app')) {
        warnAbout(file, `${key} is used only in the folder of this file`);
        continue;
      }
      try {
        command.setOptionValueWithSource(name, parse(option, value, dirname(file)), 'config');
      } catch (error) {
        const problem = errorMessage(error).replace(/^Allowed choices are/, 'must be one of');
        throw invalid(`${key} ${problem}`);
      }
    }
    for (const [key] of entries) taken.add(optionNamed(key, command)?.attributeName());
  }
}

function optionNamed(key: string, { options }: Command): Option | undefined {
  return options.find(
    (option) => option.name() !== 'config' && [option.name(), option.attributeName()].includes(key),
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
    // Versions must be quoted, because YAML reads 1.10 as the number 1.1.
    if (typeof item === 'object' || (VERSIONS.has(name) && typeof item !== 'string')) {
      throw new Error('must be text; put it in quotes');
    }
    const text = String(item);
    const placed = (path: string) =>
      isAbsolute(path) || path === '-' || isUrl(path) ? path : join(folder, path);
    const isPath = PATHS.has(name) || (MAYBE_PATHS.has(name) && existsSync(placed(text)));
    const other = FILE_SETTINGS.has(name) ? text.replaceAll(/(?<==)[^,]+/g, placed) : text;
    const argument = isPath ? placed(text) : other;
    if (option.variadic) return [earlier ?? [], argument].flat();
    return option.parseArg ? option.parseArg(argument, earlier) : argument;
  }, undefined);
}

const SECTIONS = ['lint', 'check', 'audit', 'plan'];
const FILE_MIB_MAX = 1;

const warnAbout = (file: string, text: string, remedy?: string) =>
  warn(terminalLine(`${file}: ${text}`), remedy);

/** Reads the top level of the options file, and the section of one command. */
function readSections(file: string, command: string): Record<'top' | 'own', JsonObject> {
  const source = { path: file, name: file, mibMax: FILE_MIB_MAX, code: 'ORD_CHECK_INPUT' } as const;
  const text = readUserFile(source);
  const content = readYamlMapping(source, text);
  for (const duplicate of parseYaml(text).duplicates) {
    warnAbout(file, `${duplicate}; only the last value is used`);
  }
  const [preamble = '', ...documents] = splitDocuments(text);
  const hasContent = (part: string) => /^[ \t]*[^\s#%]/m.test(part);
  if (documents.slice(hasContent(preamble) ? 0 : 1).some(hasContent)) {
    warnAbout(file, 'only the first YAML document is used', 'remove the line ---');
  }
  const own = content[command] ?? {};
  if (!isJsonObject(own)) {
    throw inputError(`${file}: the section ${command} must be a mapping from options to values`);
  }
  const top = Object.entries(content).filter(([key]) => !SECTIONS.includes(key));
  return { top: Object.fromEntries(top), own };
}
