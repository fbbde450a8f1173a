// Recognizes the volumes of the local provisioner, and those with a disk image, which enforces
// their size. The image has a file system unless the volume is a raw block device.
import type { ObjectMeta, PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';

export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
export const STORAGE_PROVISIONER = 'volume.kubernetes.io/storage-provisioner';
/** The provisioner of the class `local`: volumes on this machine. */
export const LOCAL_PROVISIONER = 'ordinal.dev/local';

/**
 * On a VolumeSnapshot or VolumeGroupSnapshot: a time in seconds since 1970. The driver may omit the
 * data of files that have one name, more than `OMITTED_FILE_BYTES`, and no later change time.
 * A PVC can be created from such a snapshot only if it has this annotation too.
 */
export const OMIT_UNCHANGED_SINCE = 'ordinal.dev/omit-files-unchanged-since';
/** Never lower this: the backup commands of other versions rely on it. */
export const OMITTED_FILE_BYTES = 16 * 2 ** 20;

/** Undefined if the snapshot has to be complete. */
export function omitsUnchangedSince(metadata: ObjectMeta | undefined): number | undefined {
  const seconds = metadata?.annotations?.[OMIT_UNCHANGED_SINCE] ?? '';
  return /^\d{1,11}$/.test(seconds) ? Number(seconds) : undefined;
}

/** The metadata of an object that is derived from a snapshot, with that snapshot's annotation. */
export function withOmissionOf(snapshot: ObjectMeta, metadata: ObjectMeta): ObjectMeta {
  const since = omitsUnchangedSince(snapshot);
  if (since === undefined) return metadata;
  return {
    ...metadata,
    annotations: { ...metadata.annotations, [OMIT_UNCHANGED_SINCE]: `${since}` },
  };
}

/** True when this machine made the volume and may remove it. */
export function isOurs({ metadata }: PersistentVolume): boolean {
  return metadata.annotations?.[PROVISIONED_BY] === LOCAL_PROVISIONER;
}

/** Containers get it as a device, without a file system. */
export function isBlock({ spec }: PersistentVolume | PersistentVolumeClaim): boolean {
  return spec?.volumeMode === 'Block';
}

/** True if the volume has a disk image. Other local volumes are directories on the host. */
export function hasOwnDisk(volume: PersistentVolume): boolean {
  return isOurs(volume) && (isBlock(volume) || volume.spec?.local?.fsType !== undefined);
}

/** `"true"` on a StorageClass, and from there on its volumes: any user can write to a new one. */
export const WORLD_WRITABLE = 'ordinal.dev/world-writable';

export const isWorldWritable = ({ metadata }: { metadata: ObjectMeta }): boolean =>
  metadata.annotations?.[WORLD_WRITABLE] === 'true';

/**
 * The host path provisioners of other local clusters, which we serve because manifests name them.
 */
export const LOCAL_ALIASES = [
  'k8s.io/minikube-hostpath',
  'rancher.io/local-path',
  'docker.io/hostpath',
];
