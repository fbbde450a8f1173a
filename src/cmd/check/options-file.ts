// Reads the options of `ordinal check` from a file. Its keys are the names of the flags, and each
// value passes through the flag's own parser.
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import type { Command, Option } from 'commander';
import { isJsonObject, type Json, type JsonObject } from '../../api/meta/object.ts';
import { parseYaml } from '../../api/meta/parse-yaml.ts';
import { errorMessage, OrdinalError, systemErrorCode } from '../../base/errors.ts';
import { readUpTo } from '../../base/read-up-to.ts';

export const OPTIONS_FILE = 'ordinal-check.yaml';
const FILE_MIB_MAX = 1;

const PATHS = new Set(['filename', 'kustomize', 'values', 'junit', 'html']);
/** These may also name a remote chart or a command. */
const MAYBE_PATHS = new Set(['chart', 'previous', 'setup']);
const LISTS = new Set(['filename', 'values', 'set', 'only', 'skip', 'notData']);
/** A flag of one of these groups replaces the whole group in the file. */
const ALTERNATIVES = [
  ['filename', 'kustomize', 'chart'],
  ['workload', 'write'],
  ['workload', 'read'],
  ['only', 'skip'],
];

/** Sets the options that the command line has not given. Returns the file, if there is one. */
export function applyOptionsFile(command: Command): string | undefined {
  const given = command.getOptionValue('config') as string | undefined;
  const file = given ?? (existsSync(OPTIONS_FILE) ? OPTIONS_FILE : undefined);
  if (file === undefined) return undefined;
  const isOnCommandLine = (name: string) => command.getOptionValueSource(name) === 'cli';
  for (const [key, value] of Object.entries(readFile(file))) {
    const option = command.options.find(
      (one) => one.name() !== 'config' && [one.name(), one.attributeName()].includes(key),
    );
    if (!option) throw invalid(file, `unknown option "${key}"`);
    const name = option.attributeName();
    const group = [name, ...ALTERNATIVES.filter((names) => names.includes(name)).flat()];
    if (value === null || group.some(isOnCommandLine)) continue;
    try {
      command.setOptionValueWithSource(name, parse(option, value, dirname(file)), 'config');
    } catch (error) {
      throw invalid(
        file,
        `${key} ${errorMessage(error).replace(/^Allowed choices are/, 'must be one of')}`,
      );
    }
  }
  return file;
}

function readFile(file: string): JsonObject {
  let value: Json;
  try {
    ({ value } = parseYaml(readUpTo(file, FILE_MIB_MAX)));
  } catch (error) {
    throw invalid(file, `cannot be read: ${systemErrorCode(error) ?? errorMessage(error)}`);
  }
  if (value === null || isJsonObject(value)) return value ?? {};
  throw invalid(file, 'must be a mapping from option names to values');
}

function parse(option: Option, value: Json, folder: string): unknown {
  const name = option.attributeName();
  if (option.isBoolean()) {
    if (typeof value === 'boolean') return value;
    throw new Error('must be true or false');
  }
  const items = Array.isArray(value) && LISTS.has(name) ? value : [value];
  return items.reduce<unknown>((earlier, item) => {
    if (typeof item === 'object') throw new Error('must be text; put it in quotes');
    const text = String(item);
    const path = isAbsolute(text) || text === '-' ? text : join(folder, text);
    const isPath = PATHS.has(name) || (MAYBE_PATHS.has(name) && existsSync(path));
    const argument = isPath ? path : text;
    return option.parseArg ? option.parseArg(argument, earlier) : argument;
  }, undefined);
}

function invalid(file: string, problem: string): OrdinalError {
  const action = 'its keys are the options in `ordinal check --help`';
  return new OrdinalError('ORD_CHECK_INPUT', `${file}: ${problem}`, { action });
}
