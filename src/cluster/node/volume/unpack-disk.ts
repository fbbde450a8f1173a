// Volumes that root has created each have a disk image. A non-root user who takes over the data
// directory cannot mount these images, so their content is unpacked into plain directories.
import { mkdir, readdir, rename, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';
import { exists } from '../../../core/base/path-exists.ts';
import type { CommandRunner } from '../runtime/command-runner.ts';
import { diskFile } from './volume-disks.ts';

/** Where the image is kept after unpacking, in case the tools missed something. */
export const unpackedDisk = (path: string): string => `${diskFile(path)}.unpacked`;

/** e2fsck exits with 1 after a successful repair. */
const FSCK_WELL_MAX = 1;
/**
 * Matches the harmless output of debugfs: its banner, and failed chowns. Other users' files then
 * belong to the current user.
 */
const OTHER_OWNERS = /^debugfs |while changing ownership of /;

/**
 * Returns false if the volume has no disk. Safe to repeat after a crash. Throws OrdinalError
 * `ORD_VOLUME_DISK` and keeps the disk.
 */
export async function unpackDisk(runner: CommandRunner, path: string): Promise<boolean> {
  const disk = diskFile(path);
  if (!(await exists(disk))) return false;
  // An unused mount point is empty, so content means that it was already unpacked.
  const isDone = (await exists(path)) && (await readdir(path)).length > 0;
  if (!isDone) await extract(runner, { disk, path });
  await rename(disk, unpackedDisk(path));
  return true;
}

async function extract(
  runner: CommandRunner,
  { disk, path }: { disk: string; path: string },
): Promise<void> {
  const staging = `${path}.new`;
  if (staging.includes('"')) throw notUnpacked(disk, 'its path has a quotation mark');
  // Checks the file system first, because the disk may have been copied, or have lost power, while
  // it was mounted.
  const check = await runner.run(['e2fsck', '-p', disk]);
  if (check.exitCode > FSCK_WELL_MAX) throw notUnpacked(disk, check.stdout + check.stderr);
  await rm(staging, { recursive: true, force: true });
  await mkdir(staging, { recursive: true, mode: 0o755 });
  const { exitCode, stderr } = await runner.run(['debugfs', '-R', `rdump / "${staging}"`, disk]);
  const complaints = stderr.split('\n').filter((line) => line !== '' && !OTHER_OWNERS.test(line));
  if (exitCode !== 0 || complaints.length > 0) {
    await rm(staging, { recursive: true, force: true });
    throw notUnpacked(disk, complaints[0] ?? `exit code ${exitCode}`);
  }
  await rm(join(staging, 'lost+found'), { recursive: true, force: true });
  if (await exists(path)) await rmdir(path);
  await rename(staging, path);
}

function notUnpacked(disk: string, why: string): OrdinalError {
  return new OrdinalError('ORD_VOLUME_DISK', `cannot unpack ${disk}: ${why.trim()}`);
}
