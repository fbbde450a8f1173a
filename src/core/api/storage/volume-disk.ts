// Recognizes the volumes of the local provisioner, and those with a disk image, which enforces
// their size. The image has a file system unless the volume is a raw block device.
import type { ObjectMeta, PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';

export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
export const STORAGE_PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
/** The provisioner of the class `local`: volumes on this machine. */
export const LOCAL_PROVISIONER = 'ordinal.dev/local';

/**
 * An annotation on a VolumeSnapshot or VolumeGroupSnapshot that holds a time in seconds since 1970.
 * The driver may omit the data of each file that has no other hard links, is larger than
 * `OMITTED_FILE_BYTES`, and has not changed after that time. A PVC can be created from such a
 * snapshot only if the PVC has this annotation too.
 */
export const OMIT_UNCHANGED_SINCE = 'ordinal.dev/omit-files-unchanged-since';
/**
 * Only files larger than this may be omitted. Never lower it, because the backup commands of other
 * versions rely on it.
 */
export const OMITTED_FILE_BYTES = 16 * 2 ** 20;

/** Undefined if the snapshot has to be complete. */
export function omitsUnchangedSince(metadata: ObjectMeta | undefined): number | undefined {
  const seconds = metadata?.annotations?.[OMIT_UNCHANGED_SINCE] ?? '';
  return /^\d{1,11}$/.test(seconds) ? Number(seconds) : undefined;
}

/**
 * Copies the snapshot's OMIT_UNCHANGED_SINCE annotation, if it has one, into the metadata of an
 * object that is derived from the snapshot.
 */
export function withOmissionAnnotation(snapshot: ObjectMeta, metadata: ObjectMeta): ObjectMeta {
  const since = omitsUnchangedSince(snapshot);
  if (since === undefined) return metadata;
  return {
    ...metadata,
    annotations: { ...metadata.annotations, [OMIT_UNCHANGED_SINCE]: `${since}` },
  };
}

/** True when this machine made the volume and may remove it. */
export function isLocallyProvisioned({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[PROVISIONED_BY] === LOCAL_PROVISIONER;
}

/** True for a raw block volume, which containers get as a device without a file system. */
export function isBlock({ spec }: PersistentVolume | PersistentVolumeClaim): boolean {
  return spec?.volumeMode === 'Block';
}

/** True if the volume has a disk image. Other local volumes are directories on the host. */
export function hasOwnDisk(volume: PersistentVolume): boolean {
  return (
    isLocallyProvisioned(volume) && (isBlock(volume) || volume.spec?.local?.fsType !== undefined)
  );
}

/**
 * If this is `"true"` on a StorageClass, its new volumes are writable by any user. The volumes
 * inherit the setting.
 */
export const WORLD_WRITABLE = 'ordinal.dev/world-writable';

export const isWorldWritable = ({ metadata }: { metadata: ObjectMeta }): boolean =>
  metadata.annotations?.[WORLD_WRITABLE] === 'true';

/**
 * The names of the host path provisioners of minikube and similar local clusters. Our provisioner
 * answers to them too, because existing manifests use them.
 */
export const LOCAL_PROVISIONER_ALIASES = [
  'k8s.io/minikube-hostpath',
  'rancher.io/local-path',
  'docker.io/hostpath',
];
