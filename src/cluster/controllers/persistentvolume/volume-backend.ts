// The interface to the data of volumes. Controllers do not access the disk themselves.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';

/** How the backend has created a volume. */
export interface ProvisionedVolume {
  /** The file system type, if the volume has its own disk image. Absent for a plain directory. */
  readonly fsType?: string;
  /** Why the size is not enforced, if that should be reported. */
  readonly sizeNote?: string;
}

/** The data source of a new volume. */
export type VolumeDataSource =
  | { readonly snapshotHandle: string }
  | { readonly volume: PersistentVolume };

/** The size is infeasible on this machine. */
export class ExpansionRefusedError extends Error {
  override name = 'GrowthRefusedError';
}

export interface VolumeBackend {
  /**
   * Creates the storage for a new volume of the local class. Unless the volume has a data source
   * (`origin`), the backend may defer this to the first mount.
   */
  create(volume: PersistentVolume, origin?: VolumeDataSource): Promise<ProvisionedVolume>;
  /**
   * Expands a local volume to `storage` (SS-874). Returns false if its file system can grow only
   * once no pod uses it. Throws ExpansionRefusedError, which leaves the volume as it is, or another
   * Error.
   */
  grow(volume: PersistentVolume, storage: string): Promise<boolean>;
  /**
   * Removes the data of a released volume (SS-869), and succeeds if there is none. Throws Error.
   */
  delete(volume: PersistentVolume): Promise<void>;
}

/** The backend of a cluster in which no volume is ever mounted. */
export const noVolumeBackend: VolumeBackend = {
  create: () => Promise.resolve({}),
  grow: () => Promise.resolve(true),
  delete: () => Promise.resolve(),
};
