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

/** Cannot collide with a cluster's folder, which is `ordinal` or `ordinal-NAME`. */
const FOLDER = 'ordinal.images';

export function sharedImages(environment: NodeJS.ProcessEnv): string {
  return join(dataHome(environment), FOLDER);
}

/**
 * Creates the symlink. A cluster of version 0.1.0 has its own image store. With `isOwner`, which
 * rules out concurrent use, that becomes the shared store if none exists. Otherwise it stays in use
 * where it is.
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
    // In a copied data directory, the link may point to the store of another user or machine.
    const isBroken = basename(readlinkSync(path)) === FOLDER && !isOurFolder(path);
    return isBroken ? 'broken' : 'link';
  }
  return readdirSync(path).length === 0 ? 'empty' : 'full';
}

/** Returns false if the target exists or is on another file system. */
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
 * Layers have files of several owners, which network file systems often refuse. The data
 * directory's own file system is accepted, since it would hold them anyway.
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
