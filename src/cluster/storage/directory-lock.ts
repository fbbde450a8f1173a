// Locks a data directory with numbered lock files, because Node.js has no flock(2). The highest
// `lock.<n>` names the owner, and is free if it is empty or its owner is dead. A process takes the
// lock by creating the next number with link(2), which is atomic and succeeds only once. The
// highest file is never removed, so a late process that reuses an old number finds a higher one on
// its second check, and gives way. An owner's liveness can be checked only within its machine and
// PID namespace.
import { linkSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemErrorCode } from '../../core/base/errors.ts';
import { fileId, hasOpenFiles } from './open-files.ts';
import { StoreLockedError } from './store-errors.ts';

const LOCK_NAME = /^lock\.(\d+)$/;
const CLAIM_NAME = /^lock\.claim\.(\d+)\.\d+$/;

/** A counter that makes the names of this process's temporary claim files unique. */
let claimCount = 0;

interface Owner {
  readonly pid: number;
  /** Distinguishes the owner from a later process that reuses its PID. */
  readonly identity: string;
  /** Identifies the lock file, to detect a copied directory. Earlier releases omit it. */
  readonly file?: string | undefined;
}

/**
 * Identifies processes, so that a lock's owner is not confused with a later process that reuses its
 * PID.
 */
export interface ProcessIdentities {
  own(): string;
  isAlive(pid: number, identity: string): boolean;
}

export interface LockOptions {
  readonly isTakenOver?: boolean | undefined;
  /**
   * Identifies processes on systems without /proc, where the lock could otherwise compare only
   * PIDs.
   */
  readonly identities?: ProcessIdentities | undefined;
}

const BY_PROC: ProcessIdentities = {
  own: () => processIdentity(process.pid) ?? '',
  isAlive: (pid, identity) => isRunning(pid) && (processIdentity(pid) ?? identity) === identity,
};

export interface DirectoryLock {
  release(): void;
}

/**
 * Locks a directory. Throws StoreLockedError if a running process holds the lock, unless
 * `isTakenOver` is set.
 */
export function lockDirectory(
  directory: string,
  { isTakenOver = false, identities = BY_PROC }: LockOptions = {},
): DirectoryLock {
  const claim = join(directory, `lock.claim.${process.pid}.${claimCount++}`);
  const owner: Owner = { pid: process.pid, identity: identities.own() };
  try {
    writeFileSync(claim, '');
    writeFileSync(claim, JSON.stringify({ ...owner, file: fileId(claim) }));
    for (;;) {
      const lock = tryLock(directory, { claim, isTakenOver, identities });
      if (lock) return lock;
    }
  } finally {
    rmSync(claim, { force: true });
  }
}

/**
 * Tries once to take the lock. Returns undefined if another process was faster, in which case the
 * caller must try again.
 */
function tryLock(
  directory: string,
  {
    claim,
    isTakenOver,
    identities,
  }: { claim: string; isTakenOver: boolean; identities: ProcessIdentities },
): DirectoryLock | undefined {
  const highest = highestGeneration(directory);
  const last = join(directory, `lock.${highest}`);
  const holder = readOwner(last);
  const isHeld =
    holder && identities.isAlive(holder.pid, holder.identity) && !isOfCopied(holder, last);
  if (isHeld && !isTakenOver) throw new StoreLockedError(directory, holder.pid);
  const mine = highest + 1;
  const path = join(directory, `lock.${mine}`);
  if (!link(claim, path)) return undefined;
  if (highestGeneration(directory) !== mine) {
    // The owner of the higher lock may also be removing our file.
    rmSync(path, { force: true });
    return undefined;
  }
  removeLeftovers(directory, mine);
  return { release: () => release(path) };
}

function release(path: string): void {
  try {
    truncateSync(path);
  } catch (error) {
    // The directory was removed under us: nothing to release.
    if (systemErrorCode(error) !== 'ENOENT') throw error;
  }
}

/** Makes `path` the same file as `claim`; false if it exists. */
function link(claim: string, path: string): boolean {
  try {
    linkSync(claim, path);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

function highestGeneration(directory: string): number {
  const generations = readdirSync(directory).map((name) => Number(LOCK_NAME.exec(name)?.[1] ?? 0));
  return Math.max(0, ...generations);
}

/** The owner in a lock file; undefined when it is free, or broken by a crash of the machine. */
function readOwner(path: string): Owner | undefined {
  try {
    const owner = JSON.parse(readFileSync(path, 'utf8')) as Partial<Owner> | null;
    if (typeof owner?.pid !== 'number' || typeof owner.identity !== 'string') return undefined;
    return { pid: owner.pid, identity: owner.identity, file: owner.file };
  } catch (error) {
    const isFree = error instanceof SyntaxError || systemErrorCode(error) === 'ENOENT';
    if (isFree) return undefined;
    throw error;
  }
}

/**
 * True if the lock file was copied from another directory, so that its owner does not use this one.
 * A different inode alone is not proof, because some network file systems change inode numbers.
 */
function isOfCopied({ pid, file }: Owner, path: string): boolean {
  return file !== undefined && file !== fileId(path) && hasOpenFiles(pid, dirname(path)) === false;
}

function removeLeftovers(directory: string, generation: number): void {
  for (const name of readdirSync(directory)) {
    const old = LOCK_NAME.exec(name)?.[1];
    const claimant = CLAIM_NAME.exec(name)?.[1];
    const isOld = old !== undefined && Number(old) < generation;
    const isAbandoned = claimant !== undefined && !isRunning(Number(claimant));
    if (isOld || isAbandoned) rmSync(join(directory, name), { force: true });
  }
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return systemErrorCode(error) === 'EPERM';
  }
  return processState(pid)?.state !== 'Z';
}

/** Boot and start time of a process; undefined where there is no /proc, or no such process. */
function processIdentity(pid: number): string | undefined {
  const startTime = processState(pid)?.startTime;
  const bootId = readText('/proc/sys/kernel/random/boot_id')?.trim();
  return startTime === undefined ? undefined : `${bootId ?? ''}/${startTime}`;
}

function processState(pid: number): { state: string; startTime: string } | undefined {
  // Skip past field 2, the process name, which is the only field that can contain spaces and
  // parentheses.
  const fields = readText(`/proc/${pid}/stat`)
    ?.replace(/^.*\) /s, '')
    .split(' ');
  const state = fields?.[0];
  const startTime = fields?.[19];
  return state === undefined || startTime === undefined ? undefined : { state, startTime };
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
