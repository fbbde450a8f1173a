// What the storage of a PVC allows: whether its data outlives the PVC, and whether it can grow.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
} from '../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { PROVISIONED_BY } from '../../../core/api/storage/volume-disk.ts';

/** A PersistentVolume that is written by hand is retained by default. */
export const isRetained = (volume: PersistentVolume | undefined) =>
  volume !== undefined && (volume.spec?.persistentVolumeReclaimPolicy ?? 'Retain') === 'Retain';

/** The volume that a PVC names, or else the one that is reserved for it. */
export function volumeOf(claim: PersistentVolumeClaim, volumes: readonly PersistentVolume[]) {
  const { volumeName } = claim.spec ?? {};
  return volumes.find(({ metadata, spec }) =>
    volumeName
      ? metadata.name === volumeName
      : spec?.claimRef?.name === nameOf(claim) && spec.claimRef.namespace === namespaceOf(claim),
  );
}

/** The objects that are known. A cluster may have others. */
export interface KnownStorage {
  readonly volumes: readonly PersistentVolume[];
  readonly classes: readonly StorageClass[];
}

export interface ExpansionObstacle {
  /** False if it depends on a StorageClass that is not known. */
  readonly isCertain: boolean;
  /** One or more whole sentences. */
  readonly reason: string;
}

const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';
/** Matches the usual names of storage classes for node-local directories and disks. */
const OF_NODES = /^(local-(path|storage)|manual)$|(^|-)hostpath$/;

/** Why Kubernetes rejects a larger size for the PVC, or may do so. */
export function expansionObstacle(
  claim: PersistentVolumeClaim,
  { volumes, classes }: KnownStorage,
): ExpansionObstacle | undefined {
  const { storageClassName: name, volumeName } = claim.spec ?? {};
  if (name === '') return { isCertain: true, reason: 'It has no storage class.' };
  const known = classes.filter(({ metadata }) =>
    name === undefined ? metadata.annotations?.[DEFAULT_CLASS] === 'true' : metadata.name === name,
  );
  if (known.some((storageClass) => storageClass.allowVolumeExpansion === true)) return undefined;
  if (known[0]) {
    // Without a class name the result is uncertain, because the default class may have changed
    // since the PVC was created.
    const which = name === undefined ? 'The default storage class' : 'Its storage class';
    const reason = `${which} ${nameOf(known[0])} does not set allowVolumeExpansion to true.`;
    return { isCertain: name !== undefined, reason };
  }
  const volume = volumeOf(claim, volumes);
  const isStatic = volume
    ? volume.metadata.annotations?.[PROVISIONED_BY] === undefined
    : Boolean(volumeName) && claim.metadata.uid === undefined;
  const reason = isStatic
    ? `It is bound to the static volume ${volume ? nameOf(volume) : volumeName}, which usually has no storage class that allows expansion.`
    : name === undefined
      ? "It has the cluster's default storage class. That of k3s and kind, for example, does not allow expansion."
      : OF_NODES.test(name) && `Its storage class ${name} usually does not allow expansion.`;
  return reason ? { isCertain: false, reason } : undefined;
}

/** What happens to the data when the PVC of this volume is deleted. */
export function fateOfData(volume: PersistentVolume | undefined): string {
  if (!volume) return 'its data is lost, unless its volume has the reclaim policy Retain';
  return isRetained(volume)
    ? `its data stays in the PersistentVolume ${nameOf(volume)}`
    : 'its data is lost';
}
