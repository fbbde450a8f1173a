// What the API shows about the storage of the cluster into which a backup is restored.
import type { PersistentVolume, StorageClass } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  LOCAL_PROVISIONER_ALIASES,
  LOCAL_PROVISIONER,
  PROVISIONED_BY,
} from '../../../../core/api/storage/volume-disk.ts';

export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

export interface ClusterStorage {
  readonly classes: readonly StorageClass[];
  readonly volumes: readonly PersistentVolume[];
  /** The CSI drivers. Undefined if the user may not read them. */
  readonly drivers: readonly string[] | undefined;
  /** The existing PVCs, as `namespace/name`. */
  readonly claims: ReadonlySet<string>;
}

/** The annotations that make a StorageClass, VolumeSnapshotClass or IngressClass the default. */
export const defaultClassAnnotationsOf = ({ metadata: { annotations = {} } }: KubernetesObject) =>
  Object.keys(annotations).filter(
    (key) => key.endsWith('.kubernetes.io/is-default-class') && annotations[key] === 'true',
  );

/** Of several default classes, Kubernetes takes the newest. */
export function defaultAmong<T extends KubernetesObject>(classes: readonly T[]): T | undefined {
  const createdOf = ({ metadata }: T) => metadata.creationTimestamp ?? '';
  return classes
    .filter((one) => defaultClassAnnotationsOf(one).length > 0)
    .toSorted((one, other) => createdOf(one).localeCompare(createdOf(other)))
    .at(-1);
}

/**
 * True if the class's provisioner seems to be installed. Only CSI drivers register themselves, so
 * any other provisioner is inferred from existing classes and volumes.
 */
export function hasDriver({ provisioner }: StorageClass, storage: ClusterStorage): boolean {
  const { classes, volumes, drivers } = storage;
  if (!drivers || [NO_PROVISIONER, ...drivers].includes(provisioner)) return true;
  if (volumes.some(({ metadata }) => metadata.annotations?.[PROVISIONED_BY] === provisioner))
    return true;
  const isCsi = provisioner.includes('.') && !provisioner.includes('/');
  const names = [
    provisioner,
    ...(LOCAL_PROVISIONER_ALIASES.includes(provisioner) ? [LOCAL_PROVISIONER] : []),
  ];
  return !isCsi && classes.some((one) => names.includes(one.provisioner));
}
