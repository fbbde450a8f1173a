// Without flock(2), two commands could both find a data directory free. This lock, which works like
// the store's, serializes their reads and writes of owner.json.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { lockDirectory, type DirectoryLock } from '../../storage/directory-lock.ts';
import { StoreLockedError } from '../../storage/store-errors.ts';
import { lockIdentities } from '../process/known-process.ts';
import type { DataDirectory } from './data-directory.ts';

/** Returns undefined while another process holds the lock. */
export async function withAcquisitionLock<T>(
  { root }: DataDirectory,
  claim: () => Promise<T | undefined>,
): Promise<T | undefined> {
  const folder = join(root, 'owner.lock');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  let lock: DirectoryLock;
  try {
    lock = lockDirectory(folder, { identities: lockIdentities });
  } catch (error) {
    if (error instanceof StoreLockedError) return undefined;
    throw error;
  }
  try {
    return await claim();
  } finally {
    lock.release();
  }
}
