// Writes the owner's heartbeat to owner.json, and detects a takeover by another server, which can
// happen while this machine or container is suspended.
import { closeSync, constants, fstatSync, fsyncSync, openSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { announceDirectoryUse } from '../process/known-process.ts';
import { ownerState, readOwner, writeOwner, type Ownership } from './directory-owner.ts';
import { ownRecord, type OwnerRecord } from './owner-record.ts';

/**
 * The heartbeat interval. Several heartbeats fit into the timeout after which an owner counts as
 * dead.
 */
const BEAT_MS = 3000;

export interface OwnershipMonitor {
  /**
   * To be called before every write to the store. Throws OrdinalError `ORD_DATA_DIR_LOST` when
   * another server has the directory, or when that can't be ruled out.
   */
  assertOurs(): void;
  release(): void;
}

export interface OwnershipMonitorOptions {
  readonly clock: Clock;
  /**
   * Called once when the directory is lost, after which nothing may be written. `successor` is
   * undefined if the directory was removed.
   */
  readonly onLost: (successor: OwnerRecord | undefined) => void;
}

/** Keeps the ownership of the directory for this process. */
export function keepOwnership(
  ownership: Ownership,
  { clock, onLost }: OwnershipMonitorOptions,
): OwnershipMonitor {
  announceDirectoryUse(dirname(ownership.path));
  let record = ownRecord(ownership);
  let timer: Timer | undefined;
  let isLost = false;
  const lose = () => {
    if (isLost) return;
    isLost = true;
    timer?.cancel();
    onLost(successorIn(ownership));
  };
  const beat = () => {
    if (ownerState(ownership) === 'lost') return lose();
    record = { ...record, beat: record.beat + 1 };
    write(ownership, record);
    timer = clock.schedule(BEAT_MS, beat);
  };
  beat();
  return {
    assertOurs() {
      const state = ownerState(ownership);
      if (state === 'ours') return;
      if (state === 'lost') lose();
      const why =
        state === 'lost'
          ? 'another server has taken over'
          : 'this server cannot confirm that it still owns';
      throw new OrdinalError('ORD_DATA_DIR_LOST', `${why} the data directory`);
    },
    release() {
      timer?.cancel();
      if (!isLost) write(ownership, { application: 'ordinal' });
    },
  };
}

/** Reopens the file each time, because writes to a shared disk are sent when the file is closed. */
function write({ path, inode, isLocalDisk }: Ownership, record: OwnerRecord): void {
  try {
    const descriptor = openSync(path, constants.O_RDWR);
    try {
      if (isLocalDisk && fstatSync(descriptor).ino !== inode) return;
      writeOwner(descriptor, record);
      if (!isLocalDisk) fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  } catch {
    // The disk error may be transient, so the next heartbeat tries again.
  }
}

function successorIn({ path }: Ownership): OwnerRecord | undefined {
  try {
    return readOwner(path);
  } catch {
    return undefined;
  }
}
