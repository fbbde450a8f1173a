// The interface to the data of snapshots. Controllers do not access the disk themselves.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';

export interface SnapshotSource {
  readonly volume: PersistentVolume;
  /** The ID under which the snapshot is stored. */
  readonly handle: string;
}

export interface SnapshotOptions {
  /** See `OMIT_UNCHANGED_SINCE`. */
  readonly omitUnchangedSince?: number | undefined;
}

export interface TakenSnapshots {
  readonly takenAtMs: number;
  /** How long the writing containers were frozen. */
  readonly frozenMs: number;
}

export interface SnapshotBackend {
  /**
   * Takes point-in-time snapshots of all sources, and keeps any that already exist. Throws Error.
   */
  take(sources: readonly SnapshotSource[], options?: SnapshotOptions): Promise<TakenSnapshots>;
  /** Succeeds also if the snapshot does not exist. */
  delete(handle: string): Promise<void>;
}
