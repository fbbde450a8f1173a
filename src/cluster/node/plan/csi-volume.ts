// The parameters that a CSI driver gets for a volume and the pod that it is for. Pure.
import type {
  CSIDriver,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  SecretReference,
  Volume,
} from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf, uidOf } from '../../../core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../core/api/meta/quantity.ts';
import { sha256, type CsiIdentity } from '../../../core/api/storage/csi-volume.ts';
import { isBlock } from '../../../core/api/storage/volume-disk.ts';

export interface CsiVolume extends CsiIdentity {
  /** The name of the PersistentVolume, or of the inline volume. */
  readonly name: string;
  /** An `Ephemeral` volume is created and deleted with its pod. */
  readonly lifecycle: 'Persistent' | 'Ephemeral';
  /** Pods get a device, without a file system. */
  readonly isBlock: boolean;
  readonly fsType: string;
  readonly readOnly: boolean;
  readonly accessModes: readonly string[];
  readonly mountOptions: readonly string[];
  readonly attributes: Readonly<Record<string, string>>;
  readonly secrets: Readonly<Partial<Record<'stage' | 'publish' | 'expand', SecretReference>>>;
}

/** Undefined unless it is a CSI volume. */
export function csiVolumeOfPersistentVolume(
  volume: PersistentVolume,
  readOnly: boolean,
): CsiVolume | undefined {
  const { csi, accessModes = [], mountOptions = [] } = volume.spec ?? {};
  if (csi === undefined) return undefined;
  const { nodeStageSecretRef, nodePublishSecretRef, nodeExpandSecretRef } = csi;
  return {
    driver: csi.driver,
    volumeHandle: csi.volumeHandle,
    name: nameOf(volume),
    lifecycle: 'Persistent',
    isBlock: isBlock(volume),
    fsType: csi.fsType ?? '',
    readOnly: readOnly || csi.readOnly === true,
    accessModes,
    mountOptions,
    attributes: csi.volumeAttributes ?? {},
    secrets: {
      ...(nodeStageSecretRef && { stage: nodeStageSecretRef }),
      ...(nodePublishSecretRef && { publish: nodePublishSecretRef }),
      ...(nodeExpandSecretRef && { expand: nodeExpandSecretRef }),
    },
  };
}

/** An inline volume of the pod. */
export function inlineVolume(pod: Pod, { name, csi }: Volume): CsiVolume | undefined {
  if (csi === undefined) return undefined;
  const secret = csi.nodePublishSecretRef;
  return {
    driver: csi.driver,
    volumeHandle: `csi-${sha256(uidOf(pod) + name)}`,
    name,
    lifecycle: 'Ephemeral',
    isBlock: false,
    fsType: csi.fsType ?? '',
    readOnly: csi.readOnly === true,
    accessModes: ['ReadWriteOnce'],
    mountOptions: [],
    attributes: csi.volumeAttributes ?? {},
    secrets: secret ? { publish: { name: secret.name, namespace: namespaceOf(pod) } } : {},
  };
}

const ACCESS_MODES: Readonly<Record<string, number>> = {
  ReadWriteOnce: 1,
  ReadOnlyMany: 3,
  ReadWriteMany: 5,
  ReadWriteOncePod: 1,
};
/** The access modes for drivers with the capability SINGLE_NODE_MULTI_WRITER. */
const EXACT_ACCESS_MODES: Readonly<Record<string, number>> = {
  ...ACCESS_MODES,
  ReadWriteOnce: 7,
  ReadWriteOncePod: 6,
};

/** The number of the first access mode. */
export function accessMode({ accessModes }: CsiVolume, isExact: boolean): number {
  const modes = isExact ? EXACT_ACCESS_MODES : ACCESS_MODES;
  return modes[accessModes[0] ?? 'ReadWriteOnce'] ?? 0;
}

/** The pod information for a driver with `podInfoOnMount`. */
export function podAttributes(
  pod: Pod,
  { lifecycle }: CsiVolume,
  driver: CSIDriver | undefined,
): Readonly<Record<string, string>> {
  if (driver?.spec?.podInfoOnMount !== true) return {};
  return {
    'csi.storage.k8s.io/pod.name': nameOf(pod),
    'csi.storage.k8s.io/pod.namespace': namespaceOf(pod),
    'csi.storage.k8s.io/pod.uid': uidOf(pod),
    'csi.storage.k8s.io/serviceAccount.name': pod.spec?.serviceAccountName ?? '',
    'csi.storage.k8s.io/ephemeral': String(lifecycle === 'Ephemeral'),
  };
}

/** True if the pod's fsGroup applies to the volume. */
export function appliesFsGroup(volume: CsiVolume, driver: CSIDriver | undefined): boolean {
  const policy = driver?.spec?.fsGroupPolicy ?? 'ReadWriteOnceWithFSType';
  if (volume.readOnly || volume.isBlock || policy === 'None') return false;
  if (policy === 'File') return true;
  const isForOne = volume.accessModes.some((mode) => /^ReadWriteOnce(Pod)?$/.test(mode));
  return volume.fsType !== '' && isForOne;
}

/** The error if the driver does not support the volume's lifecycle mode. */
export function unsupportedLifecycleMessage(
  { lifecycle, driver: name }: CsiVolume,
  driver: CSIDriver | undefined,
): string | undefined {
  const modes = driver?.spec?.volumeLifecycleModes ?? ['Persistent'];
  if (modes.includes(lifecycle)) return undefined;
  if (driver === undefined) {
    return `volume mode "${lifecycle}" not supported by driver ${name} (no CSIDriver object)`;
  }
  const supported = modes.map((mode) => JSON.stringify(mode)).join(' ');
  return `volume mode "${lifecycle}" not supported by driver ${name} (only supports [${supported}])`;
}

const GROWTH_CONDITIONS = ['Resizing', 'FileSystemResizePending'];
const STORAGE = 'storage';

/**
 * Returns the PVC as it is after its file system has grown to `storage`, and that size. Undefined
 * if the PVC already has that size.
 */
export function claimAfterExpansion(
  claim: PersistentVolumeClaim,
  storage: string,
): { claim: PersistentVolumeClaim; bytes: number } | undefined {
  const { capacity, conditions, allocatedResourceStatuses, ...status } = claim.status ?? {};
  const bytes = quantityToNumber(parseQuantity(storage));
  if (bytes <= quantityToNumber(parseQuantity(capacity?.[STORAGE] ?? '0'))) return undefined;
  const { [STORAGE]: _done, ...statuses } = allocatedResourceStatuses ?? {};
  const left = (conditions ?? []).filter(({ type }) => !GROWTH_CONDITIONS.includes(type));
  return {
    bytes,
    claim: {
      ...claim,
      status: {
        ...status,
        capacity: { ...capacity, [STORAGE]: storage },
        ...(left.length > 0 ? { conditions: left } : {}),
        ...(Object.keys(statuses).length > 0 ? { allocatedResourceStatuses: statuses } : {}),
      },
    },
  };
}
