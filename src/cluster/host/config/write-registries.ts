// The mirrors and logins of a cluster's file become its registries.yaml.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { DataDirectory } from '../directory/data-directory.ts';

const MARK = '# Written by `ordinal up --config`, and replaced by the next one.\n';

/** Empty: the file names none. Throws OrdinalError `ORD_CONFIG` where the user has written one. */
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
