// The interface to the data of snapshots. Controllers do not access the disk themselves.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';

export interface SnapshotSource {
  readonly volume: PersistentVolume;
  /** By which the snapshot is found again. */
  readonly handle: string;
}

export interface SnapshotOptions {
  /** See `OMIT_UNCHANGED_SINCE`. */
  readonly omitUnchangedSince?: number | undefined;
}

export interface TakenSnapshots {
  readonly takenAtMs: number;
  /** How long the writers stood still. */
  readonly frozenMs: number;
}

export interface SnapshotBackend {
  /** Takes snapshots of one moment; those that are there already stay as they are. Throws Error. */
  take(sources: readonly SnapshotSource[], options?: SnapshotOptions): Promise<TakenSnapshots>;
  /** Nothing to remove is fine. */
  delete(handle: string): Promise<void>;
}
