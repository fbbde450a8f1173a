// Checks whether a path exists, without hiding other errors.
import { stat } from 'node:fs/promises';
import { systemErrorCode } from './errors.ts';

/** Does something exist at `path`? Symbolic links are followed. */
export async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return false;
    throw error;
  }
}
