// All clusters of a user share one image store, so that each image is fetched once and survives
// when a cluster is wiped. `images` in a data directory is a symlink to that store; users may point
// it elsewhere.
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

/**
 * The folder of the shared image store. Its name cannot collide with a cluster's folder, which is
 * `ordinal` or `ordinal-NAME`.
 */
const FOLDER = 'ordinal.images';

export function sharedImagesDirectory(environment: NodeJS.ProcessEnv): string {
  return join(dataHome(environment), FOLDER);
}

/**
 * Links `images` to the shared store. A cluster of an early build has its own image store, which
 * becomes the shared one if none exists and `isOwner` rules out concurrent use. Otherwise that
 * cluster keeps its own store.
 */
export function shareImages(
  { root, images }: DataDirectory,
  { isOwner }: { isOwner: boolean },
): void {
  const shared = sharedImagesDirectory(process.env);
  const state = stateOf(images);
  if (state === 'link') return;
  if (state === 'full' && !(isOwner && moveTo(images, shared))) return;
  if (!isUsable(shared, root)) return;
  try {
    if (state === 'empty') rmdirSync(images);
    if (state === 'broken') rmSync(images);
    symlinkSync(shared, images);
  } catch (error) {
    // These errors mean that another command made the same change first.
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
 * Whether `shared` can hold the image store. Network file systems often refuse the files of several
 * owners that layers contain. The data directory's own file system is always accepted, since it
 * would hold the layers anyway.
 */
function isUsable(shared: string, root: string): boolean {
  try {
    mkdirSync(shared, { recursive: true, mode: 0o700 });
    // A store under /run would be invisible in the cluster namespace, which has its own /run.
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
