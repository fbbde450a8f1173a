// Locates and flushes the files of a helper pod's volumes, which are mounted as `0`, `1`, … in one
// directory.
import { execFileSync } from 'node:child_process';
import { closeSync, constants, fsyncSync, lstatSync, openSync } from 'node:fs';
import { systemErrorCode } from '../../base/errors.ts';

export const pathToBuffer = (path: string) => Buffer.from(path, 'latin1');
/** Node.js encodes a string as UTF-8, so only an ASCII path can do without the slower Buffer. */
export const absolutePathOf = (base: string, path: string) =>
  /[\x80-\xff]/.test(path)
    ? Buffer.concat([Buffer.from(`${base}/`), pathToBuffer(path)])
    : `${base}/${path}`;
export const volumeOf = (path: string) =>
  path.includes('/') ? path.slice(0, path.indexOf('/')) : path;
export const parentOf = (path: string) => path.slice(0, Math.max(path.lastIndexOf('/'), 0));

/** Returns undefined if the running application has removed or replaced the file. */
export function ignoreVanishedFile<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (/^(ENOENT|ENOTDIR|ELOOP|ESTALE)$/.test(systemErrorCode(error) ?? '')) return undefined;
    throw error;
  }
}

/** The files of a batch share one call of tar, and one flush. */
export const BATCH_FILES = 5000;

/** For more files, flushing the whole file system is faster. */
const SINGLE_FLUSHES_MAX = 500;

export const SAFE_READ_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** Returns when the files, directories and raw volumes among these paths are on the disk. */
export function flush(base: string, paths: readonly string[]): void {
  if (paths.length > SINGLE_FLUSHES_MAX) {
    const volumes = [...new Set(paths.map(volumeOf))].map((volume) => `${base}/${volume}`);
    execFileSync('sync', ['-f', ...volumes]);
  }
  for (const path of paths) {
    // After `sync -f`, only top-level paths still need fsync. They may be raw devices, for which
    // `sync -f` flushes only the file system that contains the device node.
    if (paths.length > SINGLE_FLUSHES_MAX && path.includes('/')) continue;
    const descriptor = ignoreVanishedFile(() => {
      const place = absolutePathOf(base, path);
      const stats = lstatSync(place);
      const isFlushable = !path.includes('/') || stats.isFile() || stats.isDirectory();
      return isFlushable ? openSync(place, SAFE_READ_FLAGS) : undefined;
    });
    if (descriptor === undefined) continue;
    try {
      fsyncSync(descriptor);
    } catch (error) {
      // These errors come from pipes and from file systems that have nothing to flush.
      if (!/^(EINVAL|EROFS)$/.test(systemErrorCode(error) ?? '')) throw error;
    } finally {
      closeSync(descriptor);
    }
  }
}
