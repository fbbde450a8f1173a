// Who has a data directory: what owner.json says, and what follows for another server that wants
// the directory. The decision is pure; directory-owner.ts carries it out.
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
  /** Of one server's ownership; absent when nobody has the directory. */
  readonly id?: string;
  readonly host?: string;
  readonly process?: KnownProcess;
  /** Where its process id means something; `pid:[4026531836]`. */
  readonly pidNamespace?: string;
  /** False where the kernel could not lock the file. */
  readonly isLocked?: boolean;
  /** The number that the owner's kernel gives the mounted disk of the file. */
  readonly device?: number;
  /** The sign of life: grows while the server runs. Clocks are not compared. */
  readonly beat?: number;
}

/** This process, as an owner. */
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

/** Where process ids of here mean something. */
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
  /** What the file said before. */
  readonly owner: OwnerRecord | undefined;
  /** What became of our try to lock it. */
  readonly lock: LockResult;
  /** The disk can't be in use by another machine. */
  readonly isLocalDisk: boolean;
  readonly here: Required<OwnerRecord>;
}

/**
 * `free`: nobody has it, for certain. `here`: a process that we can see has it. `elsewhere`: one of
 * another container has it. `unknown`: only its sign of life can tell.
 */
export type Verdict = 'free' | 'here' | 'elsewhere' | 'unknown';

export function judgeOwner({ owner, lock, isLocalDisk, here }: OwnerEvidence): Verdict {
  const isSameKernel = owner?.process?.bootId === here.process.bootId;
  const isVisible = isSameKernel && owner.pidNamespace === here.pidNamespace;
  // It may be taken by one that has not written its name yet: that is one of here.
  if (lock === 'taken') return isVisible || owner?.id === undefined ? 'here' : 'elsewhere';
  if (owner?.id === undefined) return 'free';
  // A laptop changes its name with the network; who answers is here all the same.
  if (owner.process?.witness && isRunning(owner.process)) return 'here';
  // The kernel knows of every lock on its own disks. On others it may know of those that its own
  // processes made through the same mount only.
  const isSameDisk = isLocalDisk || owner.device === here.device;
  const knowsLock = lock === 'locked' && owner.isLocked === true && isSameDisk;
  if (isSameKernel && knowsLock) return 'free';
  if (isVisible) return isRunning(owner.process) ? 'here' : 'free';
  return isLocalDisk && !isSameKernel ? 'free' : 'unknown';
}

/** True for an owner whose process this one can't see, dead or alive. */
export function isElsewhere(owner: OwnerRecord | undefined): boolean {
  if (owner?.process === undefined) return false;
  const isSameKernel = owner.process.bootId === machineName();
  return isSameKernel ? owner.pidNamespace !== pidNamespace() : owner.host !== hostname();
}
