// Ensures that only one server at a time owns a data directory, even if a second server runs in
// another container or on another machine that shares the disk. owner.json names the owner. The
// reasoning is in docs/decisions/0016-one-owner.md.
import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  openSync,
  readFileSync,
  statfsSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { sleep, type Clock } from '../../../core/base/clock.ts';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import {
  announceDirectoryUse,
  IS_LINUX,
  isRunning,
  signalProcess,
  usesDirectory,
} from '../process/known-process.ts';
import { withAcquisitionLock } from './claim-lock.ts';
import type { DataDirectory } from './data-directory.ts';
import { lockDescriptor, type LockResult } from './kernel-lock.ts';
import {
  decodeOwner,
  encodeOwner,
  judgeOwner,
  ownRecord,
  type OwnerRecord,
} from './owner-record.ts';
import { replaceFile } from './replace-file.ts';

/** What a process needs to act as the owner, and to notice when it no longer is. */
export interface Ownership {
  readonly path: string;
  readonly id: string;
  /** The inode of owner.json. A takeover replaces the file. */
  readonly inode: number;
  readonly isLocked: boolean;
  readonly device: number;
  readonly isLocalDisk: boolean;
  /**
   * Whether the directory was taken over. If so, the former owner may still be alive and resume in
   * the middle of a write.
   */
  readonly isTakenOver: boolean;
}

export interface HeldDirectory {
  readonly ownership: Ownership;
  /**
   * The descriptor of owner.json. The lock is held while it is open, here or in a program that
   * inherits it.
   */
  readonly descriptor: number;
}

export interface AcquireOptions {
  readonly clock: Clock;
  /** A unique ID for this ownership. */
  readonly id: string;
  /** Takes the directory from its current owner. */
  readonly takeOver: boolean;
  /** Called with the reason for a long wait. */
  readonly onWait: (reason: string) => void;
  /** Overridden by tests. */
  readonly disk?: DiskLocking;
}

export interface DiskLocking {
  /** Whether the path is on a disk that no other machine can use. */
  readonly isLocal: (path: string) => boolean;
  readonly lock: (descriptor: number) => Promise<LockResult>;
}

const POLL_MS = 250;
/**
 * An owner whose process is not visible counts as dead after this many polls (15 s) without a
 * heartbeat. Polls are counted because clocks can jump.
 */
const SILENT_POLLS = 60;
/**
 * The number of polls to wait for another `up` that has taken the lock but has not written its
 * owner record yet.
 */
const SETTLE_POLLS = 4;
/** The number of polls that a live owner gets to notice that it lost the directory. */
const LEAVE_POLLS = 20;

/**
 * Acquires the directory. Resolves with undefined while a visible process owns it, whether running,
 * starting or stopping. Throws OrdinalError `ORD_DATA_DIR_IN_USE` if the owner is in another
 * container or on another machine.
 */
export async function acquireDirectory(
  directory: DataDirectory,
  options: AcquireOptions,
): Promise<HeldDirectory | undefined> {
  if (IS_LINUX) return await acquire(directory, options);
  announceDirectoryUse(directory.root);
  return await withAcquisitionLock(directory, () => acquire(directory, options));
}

async function acquire(
  { root, ownerFile }: DataDirectory,
  options: AcquireOptions,
): Promise<HeldDirectory | undefined> {
  const { clock, takeOver, onWait, disk = DISK } = options;
  const isLocalDisk = disk.isLocal(root);
  for (let look = 0; ; look++) {
    const file = await openOwnerFile(ownerFile, disk);
    const { lock } = file;
    const owner = isOfOriginal(file.owner, root) ? undefined : file.owner;
    const { dev: device } = fstatSync(file.descriptor);
    const here = ownRecord({ id: options.id, isLocked: lock === 'locked', device });
    const verdict = judgeOwner({ owner, lock, isLocalDisk, here });
    if (verdict === 'free') return keep(file.descriptor, { ownerFile, here, isLocalDisk });
    if (takeOver) return await replace(file, { ownerFile, here, isLocalDisk, clock, disk });
    if (verdict === 'unknown') {
      onWait(
        `${placeOf(owner)} last used ${root}; waiting 15 s to see whether it is still running`,
      );
      if (await isSilent(ownerFile, clock)) {
        return await replace(file, { ownerFile, here, isLocalDisk, clock, disk });
      }
    }
    closeSync(file.descriptor);
    if (verdict === 'here') return undefined;
    if (verdict === 'unknown' || look >= SETTLE_POLLS) throw inUse(root, owner);
    await sleep(clock, POLL_MS);
  }
}

/**
 * Whether the owner record was copied from another data directory, which the recorded process still
 * uses.
 */
function isOfOriginal(owner: OwnerRecord | undefined, root: string): boolean {
  const known = owner?.process;
  return known !== undefined && isRunning(known) && usesDirectory(known, root) === false;
}

export function releaseDirectory({ ownership, descriptor }: HeldDirectory): void {
  if (ownerState(ownership) === 'ours') writeOwner(descriptor, { application: 'ordinal' });
  closeSync(descriptor);
}

/** Marks a directory that no server has used yet as a data directory. */
export function markDirectory({ ownerFile }: DataDirectory): void {
  try {
    const mark = encodeOwner({ application: 'ordinal' });
    writeFileSync(ownerFile, mark, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') throw error;
  }
}

/**
 * `lost`: another server has the directory, or it was removed. `unknown`: the disk does not answer.
 */
export function ownerState(ownership: Ownership): 'ours' | 'lost' | 'unknown' {
  const { path, id, inode, isLocked, isLocalDisk } = ownership;
  try {
    // Changes by other machines become visible only when the file is opened.
    const isCertain = isLocalDisk && isLocked;
    const isOurs = isCertain ? statSync(path).ino === inode : readOwner(path)?.id === id;
    return isOurs ? 'ours' : 'lost';
  } catch (error) {
    return systemErrorCode(error) === 'ENOENT' ? 'lost' : 'unknown';
  }
}

/** Reads the owner record, or undefined if it is invalid. Throws on I/O errors. */
export function readOwner(path: string): OwnerRecord | undefined {
  return decodeOwner(readFileSync(path, 'utf8'));
}

/** Like `readOwner`, but returns undefined on errors. */
export function readOwnerIfAny({ ownerFile }: DataDirectory): OwnerRecord | undefined {
  try {
    return readOwner(ownerFile);
  } catch {
    return undefined;
  }
}

/** Overwrites the record in its place. */
export function writeOwner(descriptor: number, record: OwnerRecord): void {
  writeSync(descriptor, encodeOwner(record), 0, undefined, 0);
}

interface OwnerFile {
  readonly descriptor: number;
  readonly lock: LockResult;
  readonly owner: OwnerRecord | undefined;
}

async function openOwnerFile(path: string, disk: DiskLocking): Promise<OwnerFile> {
  for (;;) {
    const descriptor = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
    const lock = await disk.lock(descriptor);
    if (isSameFile(path, descriptor)) return { descriptor, lock, owner: readOwner(path) };
    closeSync(descriptor); // replaced or removed meanwhile
  }
}

function isSameFile(path: string, descriptor: number): boolean {
  try {
    return statSync(path).ino === fstatSync(descriptor).ino;
  } catch {
    return false;
  }
}

interface Claim {
  readonly ownerFile: string;
  readonly here: Required<OwnerRecord>;
  readonly isLocalDisk: boolean;
}

function keep(descriptor: number, { ownerFile, here, isLocalDisk }: Claim): HeldDirectory {
  const { id, isLocked, device } = here;
  try {
    writeOwner(descriptor, here);
    if (!isLocalDisk) fsyncSync(descriptor); // makes the record visible to other machines
  } catch (error) {
    // A failed write is ignored on a locked local disk: the lock alone proves ownership there, and
    // `down --wipe` must work on a full disk.
    if (!isLocked || !isLocalDisk) throw error;
  }
  const inode = fstatSync(descriptor).ino;
  const place = { path: ownerFile, id, inode, device };
  return { descriptor, ownership: { ...place, isLocked, isLocalDisk, isTakenOver: false } };
}

/** Replaces the owner file, and gives a former owner that may be alive time to notice. */
async function replace(
  old: OwnerFile,
  claim: Claim & { clock: Clock; disk: DiskLocking },
): Promise<HeldDirectory> {
  const { ownerFile, here, clock, disk } = claim;
  const staging = `${ownerFile}.${here.id}`;
  const descriptor = openSync(staging, 'wx+', 0o600);
  const isLocked = (await disk.lock(descriptor)) === 'locked';
  const held = keep(descriptor, { ...claim, here: { ...here, isLocked } });
  // Windows cannot replace an open file. Only Linux needs the old descriptor, to watch its lock.
  if (!IS_LINUX) closeSync(old.descriptor);
  replaceFile(staging, ownerFile);
  const { process: owner, pidNamespace } = old.owner ?? {};
  // A visible owner is killed, because it may be suspended or too busy to notice.
  if (owner && pidNamespace === here.pidNamespace && isRunning(owner)) {
    signalProcess(owner, 'SIGKILL');
  }
  for (let look = 0; look < LEAVE_POLLS; look++) {
    if (IS_LINUX && (await disk.lock(old.descriptor)) === 'locked') break;
    await sleep(clock, POLL_MS);
  }
  if (IS_LINUX) closeSync(old.descriptor);
  // Without locks, another process may have taken over at the same time.
  const ownership = { ...held.ownership, isTakenOver: true };
  if (ownerState(ownership) === 'ours') return { descriptor, ownership };
  closeSync(descriptor);
  throw inUse(dirname(ownerFile), readOwner(ownerFile));
}

/** Watches the record for a change. */
async function isSilent(path: string, clock: Clock): Promise<boolean> {
  const before = readFileSync(path, 'utf8');
  for (let look = 0; look < SILENT_POLLS; look++) {
    await sleep(clock, POLL_MS);
    if (readFileSync(path, 'utf8') !== before) return false;
  }
  return true;
}

function placeOf(owner: OwnerRecord | undefined): string {
  const { host, process } = owner ?? {};
  return process === undefined ? 'another server' : `a server on ${host} (process ${process.pid})`;
}

function inUse(root: string, owner: OwnerRecord | undefined): OrdinalError {
  const message = `${root} is in use by ${placeOf(owner)}, in another container or machine`;
  const action = 'stop that server; if it no longer exists, add --take-over';
  return new OrdinalError('ORD_DATA_DIR_IN_USE', message, { action });
}

/**
 * The magic numbers of local file systems, from linux/magic.h and statfs(2). Any other file system
 * may be shared between machines, such as nfs, cifs, 9p, ceph or anything behind FUSE.
 */
const LOCAL_DISKS: ReadonlySet<number> = new Set([
  0xef53, // ext2, ext3, ext4
  0x58465342, // xfs
  0x9123683e, // btrfs
  0x01021994, // tmpfs
  0x794c7630, // overlayfs
  0x2fc12fc1, // zfs
  0xf2f52010, // f2fs
  0xca451a4e, // bcachefs
]);

/** Whether the path is on a disk that no other machine can use. */
export function isLocalDisk(path: string): boolean {
  // Other systems have no fixed file system numbers, so the disk of the temporary folder counts as
  // local.
  if (!IS_LINUX) return statSync(path).dev === statSync(tmpdir(), { throwIfNoEntry: false })?.dev;
  return LOCAL_DISKS.has(statfsSync(path).type);
}

const DISK: DiskLocking = {
  isLocal: isLocalDisk,
  lock: IS_LINUX ? lockDescriptor : async () => 'unknown',
};
