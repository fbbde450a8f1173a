// Which volumes are ours, and which of them have a disk of their own: a file with a file system in
// it, or for raw block volumes without, so that the size of the volume is real.
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';

export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
export const STORAGE_PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
/** The provisioner of the class `local`: volumes on this machine. */
export const LOCAL_PROVISIONER = 'ordinal.dev/local';

/** True when this machine made the volume and may remove it. */
export function isOurs({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[PROVISIONED_BY] === LOCAL_PROVISIONER;
}

/** Containers get it as a device, without a file system. */
export function isBlock({ spec }: PersistentVolume | PersistentVolumeClaim): boolean {
  return spec?.volumeMode === 'Block';
}

/** Other volumes of ours are directories of the machine's. */
export function hasOwnDisk(volume: PersistentVolume): boolean {
  return isOurs(volume) && (isBlock(volume) || volume.spec?.local?.fsType !== undefined);
}
