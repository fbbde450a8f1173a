// Loads the user's extra CA certificates lazily. Node.js reads them at each start, which can take
// three times as long as the rest of its startup, so the server starts without them.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ExtraCaSource } from '../../apiserver/identity/trust.ts';

/** The variable that names the file. */
export const EXTRA_CA_VARIABLE = 'NODE_EXTRA_CA_CERTS';

/** Absolute path of the file. */
export function extraCaPath(env: NodeJS.ProcessEnv): string | undefined {
  const path = env[EXTRA_CA_VARIABLE] ?? '';
  return path === '' ? undefined : resolve(path);
}

/** An unreadable file is ignored, as Node.js does. */
export function extraCaSource(path: string | undefined): ExtraCaSource | undefined {
  if (path === undefined) return undefined;
  return () => {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return '';
    }
  };
}
