// Changes a file of the user that others change too: locked as kubectl does it, whole or not at
// all, with its mode, owner and links as they were.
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
import { isOfCaller } from '../directory/sudo-caller.ts';

const LOOK_MS = 50;
/** Whoever holds the lock writes a small file; two seconds later it is one that was left. */
const LOOKS_MAX = 40;

/** What becomes of the file; undefined: it stays as it is. */
export type Change = Buffer | 'remove' | undefined;

/**
 * Calls `change` with what is in the file (undefined: there is none) while no other program changes
 * it, and puts in place what that returns. Throws OrdinalError `ORD_KUBECONFIG`, with the file as
 * it was.
 */
export async function changeLocked(
  path: string,
  change: (bytes: Buffer | undefined) => Change,
): Promise<void> {
  try {
    const lock = await takeLock(`${path}.lock`);
    try {
      const old = read(path);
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

/** The file beside it that kubectl makes while it writes. */
async function takeLock(path: string): Promise<string> {
  for (let look = 0; look < LOOKS_MAX; look++) {
    try {
      closeSync(openSync(path, 'wx', 0));
      return path;
    } catch (error) {
      if (systemErrorCode(error) !== 'EEXIST') throw error;
    }
    await sleep(systemClock, LOOK_MS);
  }
  throw new OrdinalError(
    'ORD_KUBECONFIG',
    `the lock file ${path} shows that another program is editing the kubeconfig`,
    {
      action: 'if no such program is running, delete the lock file',
    },
  );
}

export function read(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function write(path: string, bytes: Buffer, old: Buffer | undefined): void {
  if (!old) return putInPlace(path, bytes, undefined);
  closeSync(openSync(path, 'r+')); // throws for one that its owner has made read-only
  const target = realpathSync(path);
  try {
    putInPlace(target, bytes, statSync(target));
  } catch (error) {
    // A file that is a mount point, of another user, or in a folder of another user.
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
      else if (isOfCaller(path)) giveToOwnerOf(dirname(path), descriptor);
      // Else a crash of the machine could leave neither the old content nor the new.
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

/** What `sudo` makes in the home of who called it is theirs. */
function giveToOwnerOf(folder: string, descriptor: number): void {
  const { uid, gid } = statSync(folder);
  fchownSync(descriptor, uid, gid);
}

function makeAlike(descriptor: number, { uid, gid, mode }: Stats): void {
  const own = fstatSync(descriptor);
  if (own.uid !== uid || own.gid !== gid) fchownSync(descriptor, uid, gid);
  fchmodSync(descriptor, mode & 0o7777);
}

/** If the disk is full, what was there fits into its place again. */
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
