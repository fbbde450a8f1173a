// Handles restic's environment variables that name a file. Ordinal also accepts the file's content
// in such a variable, so that a Secret can provide it.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Environment } from '../../../../core/client/connection/proxy.ts';

export type ResticVariables = Readonly<Record<string, string>>;

export const FILE_VARIABLES = [
  'RESTIC_CACERT',
  'GOOGLE_APPLICATION_CREDENTIALS',
  'RESTIC_TLS_CLIENT_CERT',
];

/** PEM or JSON. */
const isContent = (value = '') => /-----BEGIN |^\s*\{/.test(value);

/** The variables with contents in place of paths. */
export async function withInlinedFileContents(
  variables: ResticVariables,
): Promise<ResticVariables> {
  const result = { ...variables };
  for (const name of FILE_VARIABLES) {
    const value = variables[name];
    if (!value || isContent(value)) continue;
    const paths = name === 'RESTIC_CACERT' ? value.split(',') : [value];
    result[name] = (await Promise.all(paths.map((path) => readFile(path, 'utf8')))).join('\n');
  }
  return result;
}

/**
 * Writes inline contents to temporary files that only this user can read, and calls `use` with
 * variables that name those files.
 */
export async function withTemporaryCredentialFiles<T>(
  environment: Environment,
  use: (withPaths: Environment) => Promise<T>,
): Promise<T> {
  const names = FILE_VARIABLES.filter((name) => isContent(environment[name]));
  if (names.length === 0) return await use(environment);
  const folder = await mkdtemp(join(tmpdir(), 'ordinal-restic-'));
  try {
    const paths = names.map((name) => [name, join(folder, name)] as const);
    for (const [name, path] of paths) await writeFile(path, environment[name]!, { mode: 0o600 });
    return await use({ ...environment, ...Object.fromEntries(paths) });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
