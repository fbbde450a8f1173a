// Makes values files readable for each run of helm. A pipe can be read only once, and only by us.
import { existsSync, mkdtempSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import { readUpTo } from '../../../core/base/read-up-to.ts';
import {
  readUserFile,
  readYamlMapping,
  type UserFile,
} from '../../../core/user-files/user-file.ts';
import { inputError } from './application-source.ts';

/** Values with embedded dashboards or certificates reach a few MiB. */
const VALUES_MIB_MAX = 16;

export function valuesFile(path: string): UserFile {
  const name = path === '-' ? 'the values on standard input' : `the values file ${path}`;
  return { path, name, mibMax: VALUES_MIB_MAX, code: 'ORD_CHECK_INPUT' };
}

export const isUrl = (path: string) => path.includes('://');

/** Checks the values, and returns an absolute path of a regular file with them. */
export function resolveValuesFile(path: string, folder: string): string {
  if (isUrl(path)) return path;
  if (path !== '-' && !existsSync(path)) throw inputError(`the values file ${path} does not exist`);
  // /dev/stdin and /dev/fd/N may be regular files, but in helm's process those paths would refer to
  // other files.
  const isRegular = path !== '-' && !/^\/(dev|proc)\//.test(path) && statSync(path).isFile();
  const text = readUserFile(valuesFile(path));
  readYamlMapping(valuesFile(path), text);
  const isPlainUtf8 = isRegular && statSync(path).size === Buffer.byteLength(text);
  return isPlainUtf8 ? resolve(path) : saveValues(text, folder);
}

/**
 * Like `resolveValuesFile`, for the files in `--set-file a=FILE,b=FILE`. Their content is not
 * validated.
 */
export function resolveSetFile(setting: string, folder: string): string {
  const pairs = setting.split(/(?<!\\),/).map((pair) => {
    const [, key, path] = /^((?:\\.|[^=\\])+)=(.+)$/s.exec(pair) ?? [];
    if (path === undefined) throw inputError(`--set-file ${pair} is not of the form KEY=FILE`);
    if (isUrl(path)) return pair;
    const file = join(mkdtempSync(join(folder, 'file-')), 'content');
    try {
      const content = readUpTo(path === '-' ? 0 : path.replaceAll('\\,', ','), VALUES_MIB_MAX);
      writeFileSync(file, content, { mode: 0o600 });
    } catch (error) {
      throw inputError(
        `cannot read ${path} for --set-file: ${systemErrorCode(error) ?? errorMessage(error)}`,
      );
    }
    return `${key}=${file.replaceAll(/[\\,]/g, '\\$&')}`;
  });
  return pairs.join();
}

/**
 * Writes the values to a new file. Only the user can read it, because values often contain
 * passwords.
 */
export function saveValues(text: string, folder: string): string {
  const file = join(mkdtempSync(join(folder, 'values-')), 'values.yaml');
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}
