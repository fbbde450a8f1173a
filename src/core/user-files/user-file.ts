// Reads a text file that the user names, however an editor or a shell has saved it. Each error
// comes with the hint that fits it.
import { isJsonObject, type Json, type JsonObject } from '../api/meta/object.ts';
import { parseYaml } from '../api/meta/parse-yaml.ts';
import { decodeTextFile } from '../api/meta/text-encoding.ts';
import type { ErrorCode } from '../base/error-codes.ts';
import { errorMessage, OrdinalError, systemErrorCode } from '../base/errors.ts';
import { readUpTo } from '../base/read-up-to.ts';
import { yamlHint } from '../client/manifest-objects.ts';

export interface UserFile {
  /** `-` is standard input. */
  readonly path: string;
  /** How errors name it. */
  readonly name: string;
  readonly mibMax: number;
  readonly code: ErrorCode;
}

const HINTS: Readonly<Record<string, string>> = {
  ENOENT: 'check the path; a relative one starts at the current folder',
  ENOTDIR: 'check the path; a relative one starts at the current folder',
  EACCES: 'check the permissions of the file and of its folders',
  EISDIR: 'specify a file, not a folder',
};

export function readUserFile({ path, name, mibMax, code }: UserFile): string {
  let bytes: Buffer;
  try {
    bytes = readUpTo(path === '-' ? 0 : path, mibMax);
  } catch (cause) {
    const system = systemErrorCode(cause);
    const action = HINTS[system ?? ''] ?? 'check that it is the file that you meant';
    const message = `cannot read ${name}: ${system ?? errorMessage(cause)}`;
    throw new OrdinalError(code, message, { action, cause });
  }
  return decodeUserFile(bytes, { name, code });
}

export function decodeUserFile(
  bytes: Buffer,
  { name, code }: Pick<UserFile, 'name' | 'code'>,
): string {
  try {
    return decodeTextFile(bytes);
  } catch (cause) {
    throw new OrdinalError(code, `${name} ${errorMessage(cause)}`, { cause });
  }
}

/** The first document of a YAML file, which must be a mapping or empty. */
export function readYamlMapping(file: UserFile, text = readUserFile(file)): JsonObject {
  let value: Json;
  try {
    ({ value } = parseYaml(text));
  } catch (cause) {
    const action = yamlHint(cause, text);
    // Remove the anchor's name from the message, because it may be an unquoted password that starts
    // with `*`.
    const problem = errorMessage(cause).replace(
      /unknown anchor '.*' referenced/s,
      'a value starts with * but names no anchor; put it in quotes',
    );
    throw new OrdinalError(file.code, `${file.name}: ${problem}`, { action, cause });
  }
  if (value === null || isJsonObject(value)) return value ?? {};
  throw new OrdinalError(file.code, `${file.name} must be a mapping from names to values`);
}
