// Reads one small file of a volume for a container. The pod's programs may change the volume at the
// same time, so the checks apply to the opened file and not to its path.
import { constants } from 'node:fs';
import { open, readlink, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { isInside } from './sub-path.ts';
import { VolumeError } from './volume-error.ts';

/** The largest file that is read, because the kernel limits a process's environment to 2 MiB. */
const FILE_BYTES_MAX = 2 ** 21;

/**
 * The text; undefined if there is no such file. Throws VolumeError if it cannot or must not be
 * read.
 */
export async function readVolumeFile(
  volumePath: string,
  path: string,
): Promise<string | undefined> {
  // Opening a FIFO would block until it has a writer.
  const flags = constants.O_RDONLY | constants.O_NONBLOCK;
  const file = await open(join(volumePath, path), flags).catch((error: unknown) => {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  });
  if (file === undefined) return undefined;
  try {
    const opened = await readlink(`/proc/self/fd/${file.fd}`);
    if (!isInside(await realpath(volumePath), opened)) {
      throw new VolumeError(`${path} points outside the volume`);
    }
    const stats = await file.stat();
    if (!stats.isFile()) throw new VolumeError(`${path} is not a file`);
    if (stats.size > FILE_BYTES_MAX) throw new VolumeError(`${path} is larger than 2 MiB`);
    return await file.readFile('utf8');
  } finally {
    await file.close();
  }
}
