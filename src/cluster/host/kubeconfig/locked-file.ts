// Atomically changes a user's file that other programs also write. Locks it as kubectl does, and
// preserves its mode, owner and links.
import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeSync,
  type Stats,
} from 'node:fs';
import { dirname } from 'node:path';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { replaceFile } from '../directory/replace-file.ts';
import { isOwnedBySudoCaller } from '../directory/sudo-caller.ts';

const POLL_MS = 50;
/**
 * How many times to try for the lock, two seconds in total. A lock holder only writes a small file,
 * so a lock that is held longer is stale.
 */
const POLLS_MAX = 40;

/** The file's new content. Undefined leaves it unchanged. */
export type LockedFileChange = Buffer | 'remove' | undefined;

/**
 * Calls `change` under the lock with the file's content (undefined if it is missing), and writes
 * the result. On failure, throws OrdinalError `ORD_KUBECONFIG` and leaves the file unchanged.
 */
export async function changeFileUnderLock(
  path: string,
  change: (bytes: Buffer | undefined) => LockedFileChange,
): Promise<void> {
  try {
    const lock = await takeLock(`${path}.lock`);
    try {
      const old = readFileIfExists(path);
      const changed = change(old);
      if (changed === 'remove') rmSync(path);
      else if (changed && !(old && changed.equals(old))) write(path, changed, old);
    } finally {
      rmSync(lock, { force: true });
    }
  } catch (cause) {
    if (cause instanceof OrdinalError || systemErrorCode(cause) === undefined) throw cause;
    throw new OrdinalError('ORD_KUBECONFIG', `cannot update ${path}: ${errorMessage(cause)}`, {
      cause,
    });
  }
}

/** Creates the same lock file that kubectl creates while it writes. */
async function takeLock(path: string): Promise<string> {
  for (let look = 0; look < POLLS_MAX; look++) {
    try {
      closeSync(openSync(path, 'wx', 0));
      return path;
    } catch (error) {
      if (systemErrorCode(error) !== 'EEXIST') throw error;
    }
    await sleep(systemClock, POLL_MS);
  }
  throw new OrdinalError(
    'ORD_KUBECONFIG',
    `the lock file ${path} shows that another program is editing the kubeconfig`,
    {
      action: 'if no such program is running, delete the lock file',
    },
  );
}

export function readFileIfExists(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function write(path: string, bytes: Buffer, old: Buffer | undefined): void {
  if (!old) return putInPlace(path, bytes, undefined);
  closeSync(openSync(path, 'r+')); // throws if the file is read-only
  const target = realpathSync(path);
  try {
    putInPlace(target, bytes, statSync(target));
  } catch (error) {
    // Replacing fails if the file is a mount point, or if it or its folder belongs to another user.
    if (!['EBUSY', 'EXDEV', 'EPERM', 'EACCES'].includes(systemErrorCode(error) ?? '')) throw error;
    overwrite(target, bytes, old);
  }
}

function putInPlace(path: string, bytes: Buffer, like: Stats | undefined): void {
  const staging = `${path}.${process.pid}.new`;
  const descriptor = openSync(staging, 'wx', 0o600);
  try {
    try {
      writeSync(descriptor, bytes);
      if (like) makeAlike(descriptor, like);
      else if (isOwnedBySudoCaller(path)) giveToOwnerOf(dirname(path), descriptor);
      // Flushes a file that replaces another. Otherwise a host crash could lose both the old and
      // the new content.
      if (like) fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    replaceFile(staging, path);
  } catch (error) {
    rmSync(staging, { force: true });
    throw error;
  }
}

/**
 * Gives the file to the folder's owner, because a file that is created under `sudo` in the user's
 * home must belong to that user.
 */
function giveToOwnerOf(folder: string, descriptor: number): void {
  const { uid, gid } = statSync(folder);
  fchownSync(descriptor, uid, gid);
}

function makeAlike(descriptor: number, { uid, gid, mode }: Stats): void {
  const own = fstatSync(descriptor);
  if (own.uid !== uid || own.gid !== gid) fchownSync(descriptor, uid, gid);
  fchmodSync(descriptor, mode & 0o7777);
}

/** Overwrites in place. If the disk is full, the old content still fits and is restored. */
function overwrite(path: string, bytes: Buffer, old: Buffer): void {
  const descriptor = openSync(path, 'r+');
  const put = (content: Buffer) => {
    writeSync(descriptor, content, 0, content.length, 0);
    ftruncateSync(descriptor, content.length);
  };
  try {
    put(bytes);
  } catch (error) {
    put(old);
    throw error;
  } finally {
    closeSync(descriptor);
  }
}
