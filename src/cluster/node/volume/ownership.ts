// Sets the owners of files in volumes. `fsGroup` gives a group read and write access to the volume,
// and the setgid bit on directories makes new files inherit that group.
import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import type { VolumeFiles } from './atomic-writer.ts';

export interface FsGroupSettings {
  readonly fsGroup: number | undefined;
  /** Skip the volume if its root already has the right group and mode. */
  readonly onRootMismatch: boolean;
  readonly readOnly: boolean;
  /** False for a non-root kubelet, which ignores a failed chown. */
  readonly mayChangeOwner: boolean;
}

const READ_ONLY = 0o440;
const READ_WRITE = 0o660;
/** Directories: search permission for the group, and new files inherit the group. */
const DIRECTORY = 0o110 | 0o2000;

/**
 * Whether the volume's root already has the right group and mode. If the kubelet cannot chown, the
 * group would never match, so only the mode is checked.
 */
async function rootMatches(
  path: string,
  { fsGroup, mayChangeOwner }: FsGroupSettings,
  mask: number,
): Promise<boolean> {
  const stats = await lstat(path);
  const wanted = mask | DIRECTORY;
  const groupMatches = stats.gid === fsGroup || !mayChangeOwner;
  return groupMatches && (stats.mode & wanted) === wanted;
}

async function attempt(
  change: Promise<void>,
  { mayChangeOwner }: Pick<FsGroupSettings, 'mayChangeOwner'>,
): Promise<void> {
  try {
    await change;
  } catch (error) {
    const refused = ['EPERM', 'EINVAL'].includes(systemErrorCode(error) ?? '');
    if (!refused || mayChangeOwner) throw error;
  }
}

/** Chowns the files that specify an owner. Groups and modes are unchanged. */
export async function chownFilesWithOwner(
  path: string,
  files: VolumeFiles,
  ownership: Pick<FsGroupSettings, 'mayChangeOwner'>,
): Promise<void> {
  for (const [name, { owner }] of files) {
    if (owner === undefined) continue;
    const target = join(path, name);
    const { gid } = await lstat(target);
    await attempt(lchown(target, owner, gid), ownership);
  }
}

async function own(path: string, ownership: FsGroupSettings): Promise<void> {
  const stats = await lstat(path);
  const group = ownership.fsGroup ?? stats.gid;
  if (stats.gid !== group) await attempt(lchown(path, stats.uid, group), ownership);
  if (stats.isSymbolicLink()) return;
  const mask = ownership.readOnly ? READ_ONLY : READ_WRITE;
  const mode = (stats.mode & 0o7777) | mask | (stats.isDirectory() ? DIRECTORY : 0);
  await chmod(path, mode);
  if (!stats.isDirectory()) return;
  for (const name of await readdir(path)) await own(join(path, name), ownership);
}

/** Applies the group to everything below `path`; symbolic links are not followed. */
export async function applyFsGroup(path: string, ownership: FsGroupSettings): Promise<void> {
  const { fsGroup, onRootMismatch, readOnly } = ownership;
  if (fsGroup === undefined) return;
  const mask = readOnly ? READ_ONLY : READ_WRITE;
  if (onRootMismatch && (await rootMatches(path, ownership, mask))) return;
  await own(path, ownership);
}
