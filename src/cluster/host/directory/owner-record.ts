// The format of owner.json, and a pure function that decides whether another server may acquire the
// data directory. directory-owner.ts acts on the decision.
import { readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import {
  isRunning,
  machineName,
  thisProcess,
  type KnownProcess,
} from '../process/known-process.ts';
import { OWNER_MARK } from './directory-mark.ts';
import type { LockResult } from './kernel-lock.ts';

export interface OwnerRecord {
  readonly application: typeof OWNER_MARK;
  /** Identifies one server's ownership. Absent if the directory has no owner. */
  readonly id?: string;
  readonly host?: string;
  readonly process?: KnownProcess;
  /** The owner's PID namespace, such as `pid:[4026531836]`. */
  readonly pidNamespace?: string;
  /** False where the kernel could not lock the file. */
  readonly isLocked?: boolean;
  /** The device number of the file's mount, as the owner's kernel reports it. */
  readonly device?: number;
  /** A heartbeat counter that grows while the server runs, so no clocks are compared. */
  readonly beat?: number;
}

/** The owner record of this process. */
export function ownRecord({
  id,
  isLocked,
  device,
}: Required<Pick<OwnerRecord, 'id' | 'isLocked' | 'device'>>): Required<OwnerRecord> {
  return {
    application: OWNER_MARK,
    id,
    host: hostname(),
    process: thisProcess(),
    pidNamespace: pidNamespace(),
    isLocked,
    device,
    beat: 0,
  };
}

export function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}

/** The size of the file is constant, so that rewriting it needs no free disk space. */
export const RECORD_BYTES = 1024;

export function encodeOwner(record: OwnerRecord): Buffer {
  return Buffer.from(`${JSON.stringify(record).padEnd(RECORD_BYTES - 1)}\n`);
}

/** Undefined for an empty or torn file. */
export function decodeOwner(text: string): OwnerRecord | undefined {
  try {
    const record = JSON.parse(text) as OwnerRecord | null;
    return record?.application === OWNER_MARK ? record : undefined;
  } catch {
    return undefined;
  }
}

export interface OwnerEvidence {
  /** The previous content of owner.json. */
  readonly owner: OwnerRecord | undefined;
  /** The result of the attempt to lock owner.json. */
  readonly lock: LockResult;
  /** The disk can't be in use by another machine. */
  readonly isLocalDisk: boolean;
  readonly here: Required<OwnerRecord>;
}

/**
 * `free`: there is certainly no owner. `here`: the owner is a visible process. `elsewhere`: the
 * owner is in another container. `unknown`: only the heartbeat can decide.
 */
export type OwnerVerdict = 'free' | 'here' | 'elsewhere' | 'unknown';

export function judgeOwner({ owner, lock, isLocalDisk, here }: OwnerEvidence): OwnerVerdict {
  const isSameKernel = owner?.process?.bootId === here.process.bootId;
  const isVisible = isSameKernel && owner.pidNamespace === here.pidNamespace;
  // A lock holder that has not written its record yet counts as a local process.
  if (lock === 'taken') return isVisible || owner?.id === undefined ? 'here' : 'elsewhere';
  if (owner?.id === undefined) return 'free';
  // A laptop's host name changes with the network, but an owner that responds is still local.
  if (owner.process?.witness && isRunning(owner.process)) return 'here';
  // On a local disk, the kernel knows every lock. On a shared disk, it may know only the locks that
  // its own processes took through the same mount.
  const isSameDisk = isLocalDisk || owner.device === here.device;
  const knowsLock = lock === 'locked' && owner.isLocked === true && isSameDisk;
  if (isSameKernel && knowsLock) return 'free';
  if (isVisible) return isRunning(owner.process) ? 'here' : 'free';
  return isLocalDisk && !isSameKernel ? 'free' : 'unknown';
}

/**
 * True if the owner ran in another PID namespace or on another host, so that this process cannot
 * see whether it is alive.
 */
export function isRemoteOwner(owner: OwnerRecord | undefined): boolean {
  if (owner?.process === undefined) return false;
  const isSameKernel = owner.process.bootId === machineName();
  return isSameKernel ? owner.pidNamespace !== pidNamespace() : owner.host !== hostname();
}
