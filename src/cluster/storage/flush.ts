// Flushes file contents and file names to disk on each operating system; see
// docs/decisions/0027-other-systems.md.
import { constants, fdatasync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { promisify } from 'node:util';

/**
 * Whether writes use O_DSYNC instead of a separate flush. Windows has no O_DSYNC, and on macOS
 * O_DSYNC does not flush the drive's cache.
 */
const WRITES_THROUGH = process.platform === 'linux';

/** Opens a file for writes that `flushWritten` makes durable. */
export const DURABLE_FLAGS = constants.O_RDWR | (WRITES_THROUGH ? constants.O_DSYNC : 0);

/**
 * Flushes a file's writes, with F_FULLFSYNC on macOS and FlushFileBuffers on Windows. Undefined on
 * Linux, where O_DSYNC makes a flush unnecessary.
 */
export const flushWritten = WRITES_THROUGH ? undefined : promisify(fdatasync);

/**
 * Makes a file's directory entry durable. With `withFolder`, also makes the entry of its newly
 * created parent directory durable.
 */
export async function flushDirectoryEntry(
  path: string,
  { withFolder = false } = {},
): Promise<void> {
  // Windows cannot flush a folder. Flushing the file also flushes the NTFS journal, in order.
  if (process.platform === 'win32') return await flushFile(path);
  const folders = withFolder ? [dirname(path), dirname(dirname(path))] : [dirname(path)];
  await Promise.all(folders.map((folder) => flush(folder, 'r')));
}

export const flushFile = (path: string): Promise<void> => flush(path, 'r+');

async function flush(path: string, flags: string): Promise<void> {
  const handle = await open(path, flags);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
