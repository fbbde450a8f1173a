// One server at a time has a data directory, wherever the other one runs: in this PID namespace, in
// another container, on another machine that shares the disk. owner.json names the owner. The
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
  declareUse,
  IS_LINUX,
  isRunning,
  signalProcess,
  usesDirectory,
} from '../process/known-process.ts';
import type { DataDirectory } from './data-directory.ts';
import { withClaim } from './claim-lock.ts';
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
  /** Of the file: whoever takes the directory over puts a new one in its place. */
  readonly inode: number;
  readonly isLocked: boolean;
  readonly device: number;
  readonly isLocalDisk: boolean;
  /** The former owner may live, and wake up in the middle of a write. */
  readonly isTakenOver: boolean;
}

export interface HeldDirectory {
  readonly ownership: Ownership;
  /** Keeps the lock while it is open, here or in a program that inherits it. */
  readonly descriptor: number;
}

export interface AcquireOptions {
  readonly clock: Clock;
  /** Unique. */
  readonly id: string;
  /** Whoever has the directory loses it. */
  readonly takeOver: boolean;
  /** Called with what is waited for when it takes longer. */
  readonly onWait: (reason: string) => void;
  /** Tests bring their own. */
  readonly disk?: DiskAbilities;
}

export interface DiskAbilities {
  /** No other machine can use it. */
  readonly isLocal: (path: string) => boolean;
  readonly lock: (descriptor: number) => Promise<LockResult>;
}

const LOOK_MS = 250;
/**
 * An owner that can't be seen, and gave no sign of life for so many looks (15 s), has none. Looks
 * are counted, not clocks read: those jump.
 */
const SILENT_LOOKS = 60;
/** Another `up` may be between taking the lock and writing its name. */
const SETTLE_LOOKS = 4;
/** How long an owner that lives has to notice that it lost the directory. */
const LEAVE_LOOKS = 20;

/**
 * Takes the directory for this process. Resolves with undefined while a process that we can see has
 * it: it runs, starts or stops. Throws OrdinalError `ORD_DATA_DIR_IN_USE` if one of elsewhere has
 * it.
 */
export async function acquireDirectory(
  directory: DataDirectory,
  options: AcquireOptions,
): Promise<HeldDirectory | undefined> {
  if (IS_LINUX) return await acquire(directory, options);
  declareUse(directory.root);
  return await withClaim(directory, () => acquire(directory, options));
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
    if (verdict === 'unknown' || look >= SETTLE_LOOKS) throw inUse(root, owner);
    await sleep(clock, LOOK_MS);
  }
}

/** True when the record came here with a copy of the directory that its process uses. */
function isOfOriginal(owner: OwnerRecord | undefined, root: string): boolean {
  const known = owner?.process;
  return known !== undefined && isRunning(known) && usesDirectory(known, root) === false;
}

/** Gives the directory back in good order. */
export function releaseDirectory({ ownership, descriptor }: HeldDirectory): void {
  if (ownerState(ownership) === 'ours') writeOwner(descriptor, { application: 'ordinal' });
  closeSync(descriptor);
}

/** So that a directory is known as ours which no server has had yet. */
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
    // What other machines did is only seen by opening the file.
    const isCertain = isLocalDisk && isLocked;
    const isOurs = isCertain ? statSync(path).ino === inode : readOwner(path)?.id === id;
    return isOurs ? 'ours' : 'lost';
  } catch (error) {
    return systemErrorCode(error) === 'ENOENT' ? 'lost' : 'unknown';
  }
}

/** What the file says now; undefined for none. Throws if the disk does not answer. */
export function readOwner(path: string): OwnerRecord | undefined {
  return decodeOwner(readFileSync(path, 'utf8'));
}

/** The same for those who only look. */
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

async function openOwnerFile(path: string, disk: DiskAbilities): Promise<OwnerFile> {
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
    if (!isLocalDisk) fsyncSync(descriptor); // so that others see it now
  } catch (error) {
    // The lock is enough here, and `down --wipe` is what makes room on a disk that is full.
    if (!isLocked || !isLocalDisk) throw error;
  }
  const inode = fstatSync(descriptor).ino;
  const place = { path: ownerFile, id, inode, device };
  return { descriptor, ownership: { ...place, isLocked, isLocalDisk, isTakenOver: false } };
}

/** Puts a new file in the place of one whose owner may live, and gives it time to notice. */
async function replace(
  old: OwnerFile,
  claim: Claim & { clock: Clock; disk: DiskAbilities },
): Promise<HeldDirectory> {
  const { ownerFile, here, clock, disk } = claim;
  const staging = `${ownerFile}.${here.id}`;
  const descriptor = openSync(staging, 'wx+', 0o600);
  const isLocked = (await disk.lock(descriptor)) === 'locked';
  const held = keep(descriptor, { ...claim, here: { ...here, isLocked } });
  // Windows replaces no file that is open; and only on Linux there is a lock to watch.
  if (!IS_LINUX) closeSync(old.descriptor);
  replaceFile(staging, ownerFile);
  const { process: owner, pidNamespace } = old.owner ?? {};
  // One that we can see is ended: it may be stopped, or busy.
  if (owner && pidNamespace === here.pidNamespace && isRunning(owner)) {
    signalProcess(owner, 'SIGKILL');
  }
  for (let look = 0; look < LEAVE_LOOKS; look++) {
    if (IS_LINUX && (await disk.lock(old.descriptor)) === 'locked') break;
    await sleep(clock, LOOK_MS);
  }
  if (IS_LINUX) closeSync(old.descriptor);
  // Where nothing can be locked, somebody else may have done the same at the same time.
  const ownership = { ...held.ownership, isTakenOver: true };
  if (ownerState(ownership) === 'ours') return { descriptor, ownership };
  closeSync(descriptor);
  throw inUse(dirname(ownerFile), readOwner(ownerFile));
}

/** Watches the record for a change. */
async function isSilent(path: string, clock: Clock): Promise<boolean> {
  const before = readFileSync(path, 'utf8');
  for (let look = 0; look < SILENT_LOOKS; look++) {
    await sleep(clock, LOOK_MS);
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
 * File systems that one machine has for itself, by their numbers in linux/magic.h and statfs(2).
 * Any other may be shared: nfs, cifs, 9p, ceph, whatever is behind fuse.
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

/** No other machine can use it. */
export function isLocalDisk(path: string): boolean {
  // Other systems have no fixed numbers for them; their own disk has the temporary files.
  if (!IS_LINUX) return statSync(path).dev === statSync(tmpdir(), { throwIfNoEntry: false })?.dev;
  return LOCAL_DISKS.has(statfsSync(path).type);
}

const DISK: DiskAbilities = {
  isLocal: isLocalDisk,
  lock: IS_LINUX ? lockDescriptor : async () => 'unknown',
};
