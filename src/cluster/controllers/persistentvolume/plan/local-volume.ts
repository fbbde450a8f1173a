// Builds the PersistentVolumes of the local provisioner.
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { compareQuantities, parseQuantity } from '../../../../core/api/meta/quantity.ts';
import {
  CLOUD_DISK_TYPE,
  DISK_TYPE,
  isCloudClass,
} from '../../../../core/api/storage/cloud-disk.ts';
import {
  LOCAL_PROVISIONER,
  PROVISIONED_BY,
  WORLD_WRITABLE,
} from '../../../../core/api/storage/volume-disk.ts';

const HOST_NAME = 'kubernetes.io/hostname';

/** Builds the PV for a PVC on a node. Its directory is named after the volume. */
export function localVolume(
  claim: PersistentVolumeClaim,
  options: { storageClass: StorageClass; node: Node; directory: string; isWorldWritable?: boolean },
): PersistentVolume {
  const { storageClass, node, directory } = options;
  const name = `pvc-${uidOf(claim)}`;
  const hostName = node.metadata.labels?.[HOST_NAME] ?? nameOf(node);
  const isCloud = isCloudClass(storageClass);
  // The API requires a node affinity for a `local` volume. A cloud disk gets an affinity that
  // matches every node.
  const nodes = isCloud ? { operator: 'Exists' } : { operator: 'In', values: [hostName] };
  const type = isCloud ? { [DISK_TYPE]: CLOUD_DISK_TYPE } : {};
  const mode = options.isWorldWritable && !isCloud ? { [WORLD_WRITABLE]: 'true' } : {};
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [PROVISIONED_BY]: LOCAL_PROVISIONER, ...type, ...mode } },
    spec: {
      capacity: { storage: requestedStorage(claim) },
      accessModes: claim.spec?.accessModes,
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
      storageClassName: nameOf(storageClass),
      volumeMode: claim.spec?.volumeMode ?? 'Filesystem',
      ...(storageClass.mountOptions ? { mountOptions: storageClass.mountOptions } : {}),
      claimRef: {
        kind: 'PersistentVolumeClaim',
        apiVersion: 'v1',
        namespace: namespaceOf(claim),
        name: nameOf(claim),
        uid: uidOf(claim),
      },
      local: { path: `${directory}/${name}` },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: HOST_NAME, ...nodes }] }],
        },
      },
    },
  };
}

/** The volume with a file system of its own (volume-disk.ts). */
export function withFileSystem(volume: PersistentVolume, fsType: string): PersistentVolume {
  const path = volume.spec?.local?.path ?? '';
  return { ...volume, spec: { ...volume.spec, local: { path, fsType } } };
}

export function requestedStorage({ spec }: PersistentVolumeClaim): string {
  return spec?.resources?.requests?.['storage'] ?? '0';
}

/** The size that a bound PVC requests, if it exceeds the PVC's current capacity (SS-874). */
export function requestedExpansionSize(claim: PersistentVolumeClaim): string | undefined {
  const wanted = requestedStorage(claim);
  const present = claim.status?.capacity?.['storage'] ?? '0';
  return isQuantityLess(present, wanted) ? wanted : undefined;
}

export function isQuantityLess(left: string, right: string): boolean {
  return compareQuantities(parseQuantity(left), parseQuantity(right)) < 0;
}
