// Writes the mirrors and logins of a configuration file to the cluster's registries.yaml.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { DataDirectory } from '../directory/data-directory.ts';

const MARK = '# Written by `ordinal up --config`, and replaced by the next one.\n';

/**
 * `text` is empty if no registries are configured. Throws OrdinalError `ORD_CONFIG` rather than
 * replace a file that the user wrote.
 */
export function writeRegistries({ root }: DataDirectory, text: string): void {
  const path = join(root, 'registries.yaml');
  if (!existsSync(path) || readFileSync(path, 'utf8').startsWith(MARK)) {
    if (text === '') rmSync(path, { force: true });
    else writeFileSync(path, `${MARK}${text}`, { mode: 0o600 });
  } else if (text !== '') {
    throw new OrdinalError(
      'ORD_CONFIG',
      `registries are configured both in the configuration file and in ${path}`,
      {
        action: 'configure them in only one of the two files',
      },
    );
  }
}
