// Lets `ordinal run` request the pod network before any pod exists. It writes a file into a folder
// that the server watches, which costs nothing while idle.
import { existsSync, mkdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';

const FOLDER = 'wanted';

/** Calls `want` for every request. */
export function watchNetworkRequests(runtimeDir: string, logger: Logger, want: () => void): void {
  const folder = join(runtimeDir, FOLDER);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const watcher = watch(folder, { persistent: false }, want);
    watcher.on('error', () => {});
  } catch (error) {
    // No inotify watches are left, so the network starts with the first pod.
    logger.info('`ordinal run` may start before the network is ready', {
      error: errorMessage(error),
    });
  }
}

/**
 * Asks the server to start the pod network. Returns false if no server that handles such requests
 * has ever run.
 */
export function requestNetwork(runtimeDir: string): boolean {
  const folder = join(runtimeDir, FOLDER);
  if (!existsSync(folder)) return false;
  const file = join(folder, `${process.pid}`);
  writeFileSync(file, '');
  rmSync(file, { force: true });
  return true;
}
