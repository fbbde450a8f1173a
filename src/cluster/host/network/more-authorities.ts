// Authorities that the user trusts besides those of Node.js, which reads their file at each start:
// that can take three times as long as all else it does then. So the server starts without, and
// reads them when it needs them.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { MoreAuthorities } from '../../apiserver/identity/trust.ts';

/** The variable that names the file. */
export const MORE_AUTHORITIES = 'NODE_EXTRA_CA_CERTS';

/** Absolute path of the file. */
export function moreAuthoritiesPath(env: NodeJS.ProcessEnv): string | undefined {
  const path = env[MORE_AUTHORITIES] ?? '';
  return path === '' ? undefined : resolve(path);
}

/** What can't be read is left out, as Node.js does. */
export function moreAuthorities(path: string | undefined): MoreAuthorities | undefined {
  if (path === undefined) return undefined;
  return () => {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return '';
    }
  };
}
