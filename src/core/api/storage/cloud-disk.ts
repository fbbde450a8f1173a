// Volumes of our provisioner that behave like the disks of a cloud: any node can use them, but only
// one at a time, through a VolumeAttachment.
import type { PersistentVolume, StorageClass } from '../generated/types.ts';
import { nameOf } from '../meta/object.ts';
import type { CsiIdentity } from './csi-volume.ts';
import { isLocallyProvisioned } from './volume-disk.ts';

/** On a PersistentVolume: the parameter `type` of its StorageClass. */
export const DISK_TYPE = 'ordinal.dev/disk-type';
export const CLOUD_DISK_TYPE = 'cloud';

export function isCloudClass({ parameters }: StorageClass): boolean {
  return parameters?.['type'] === CLOUD_DISK_TYPE;
}

export function isCloudDisk(volume: PersistentVolume): boolean {
  return (
    isLocallyProvisioned(volume) && volume.metadata.annotations?.[DISK_TYPE] === CLOUD_DISK_TYPE
  );
}

/**
 * True for a cloud disk that only one node may use at a time. A read-only disk needs no attachment,
 * so all nodes may use it at once.
 */
export function isExclusiveDisk(volume: PersistentVolume): boolean {
  const modes = volume.spec?.accessModes ?? [];
  return isCloudDisk(volume) && modes.some((mode) => mode !== 'ReadOnlyMany');
}

/** How VolumeAttachments and the `volumesInUse` of nodes refer to a cloud disk. */
export function cloudIdentity(volumeName: string): CsiIdentity {
  return { driver: 'cloud.ordinal.dev', volumeHandle: volumeName };
}

/** Undefined for a volume that is never attached. */
export function attachmentIdentityOf(
  volume: PersistentVolume | undefined,
): CsiIdentity | undefined {
  return volume && isExclusiveDisk(volume) ? cloudIdentity(nameOf(volume)) : volume?.spec?.csi;
}
