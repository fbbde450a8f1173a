// All clusters of a user have their images in one place, so that each is fetched once and stays
// when a cluster is wiped. `images` in a data directory is a link to it; users may make their own.
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { dataHome, type DataDirectory } from '../directory/data-directory.ts';
import { isLocalDisk } from '../directory/directory-owner.ts';

/** No name of a cluster's folder: those are `ordinal` and `ordinal-NAME`. */
const FOLDER = 'ordinal.images';

export function sharedImages(environment: NodeJS.ProcessEnv): string {
  return join(dataHome(environment), FOLDER);
}

/**
 * Makes the link. Clusters of version 0.1.0 have images of their own: with `isOwner`, when no other
 * process of this cluster can be at work, these become the shared ones if there are none yet. Where
 * that can't be, they stay and are used.
 */
export function shareImages(
  { root, images }: DataDirectory,
  { isOwner }: { isOwner: boolean },
): void {
  const shared = sharedImages(process.env);
  const state = stateOf(images);
  if (state === 'link') return;
  if (state === 'full' && !(isOwner && moveTo(images, shared))) return;
  if (!isUsable(shared, root)) return;
  try {
    if (state === 'empty') rmdirSync(images);
    if (state === 'broken') rmSync(images);
    symlinkSync(shared, images);
  } catch (error) {
    // Another command was faster.
    if (!['EEXIST', 'ENOENT', 'ENOTEMPTY'].includes(systemErrorCode(error) ?? '')) throw error;
  }
}

function stateOf(path: string): 'absent' | 'link' | 'broken' | 'empty' | 'full' {
  const entry = lstatSync(path, { throwIfNoEntry: false });
  if (!entry) return 'absent';
  if (entry.isSymbolicLink()) {
    // A copied data directory may lead to what another user or machine has.
    const isBroken = basename(readlinkSync(path)) === FOLDER && !isOurFolder(path);
    return isBroken ? 'broken' : 'link';
  }
  return readdirSync(path).length === 0 ? 'empty' : 'full';
}

/** False if there is something already, or it is another disk. */
function moveTo(images: string, shared: string): boolean {
  if (lstatSync(shared, { throwIfNoEntry: false })) return false;
  try {
    mkdirSync(dirname(shared), { recursive: true, mode: 0o700 });
    renameSync(images, shared);
    return true;
  } catch {
    return false;
  }
}

/**
 * Layers have files of several users, which disks of other machines often refuse; the data
 * directory's own disk is as good for them as before.
 */
function isUsable(shared: string, root: string): boolean {
  try {
    mkdirSync(shared, { recursive: true, mode: 0o700 });
    // The cluster namespace has a /run of its own.
    if (`${realpathSync(shared)}/`.startsWith('/run/')) return false;
    const isFit = isLocalDisk(shared) || statSync(shared).dev === statSync(root).dev;
    return isFit && isOurFolder(shared);
  } catch {
    return false;
  }
}

function isOurFolder(path: string): boolean {
  try {
    const found = statSync(path);
    return found.isDirectory() && found.uid === process.geteuid?.();
  } catch {
    return false;
  }
}
