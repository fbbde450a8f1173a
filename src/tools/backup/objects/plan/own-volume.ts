// A PVC's own volume is one that the PVC names, or one that is reserved for it.
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { volumeMismatchOf } from '../../../../core/api/storage/match-volume.ts';
import { BOUND_BY_CONTROLLER } from '../../../../core/volume-guard/plan/reason.ts';

/** On a PVC in a backup: the volume that its manifest has named. */
export const NAMED_VOLUME_ANNOTATION = 'ordinal.dev/named-volume';
/**
 * The annotation on a statically provisioned volume that a restore has found empty and is filling.
 * Its value is the UID of the PVC that the restore writes through.
 */
export const UNFINISHED_COPY_ANNOTATION = 'ordinal.dev/unfinished-copy';

/**
 * Copies a user-specified `volumeName` of a live PVC into an annotation. A backup drops the field
 * itself, because Kubernetes has usually assigned it.
 */
export function withNamedVolume(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  const { metadata, spec } = claim;
  if (!spec?.volumeName || metadata.annotations?.[BOUND_BY_CONTROLLER]) return claim;
  const annotations = { ...metadata.annotations, [NAMED_VOLUME_ANNOTATION]: spec.volumeName };
  return { ...claim, metadata: { ...metadata, annotations } };
}

/**
 * The volume that the PVC's manifest has named. Backups of earlier versions have it only in
 * kubectl's last-applied-configuration annotation.
 */
export function namedVolumeOf({ metadata: { annotations = {} } }: PersistentVolumeClaim) {
  const applied = annotations['kubectl.kubernetes.io/last-applied-configuration'] ?? '';
  const name = annotations[NAMED_VOLUME_ANNOTATION] ?? /"volumeName":"([^"]*)"/.exec(applied)?.[1];
  return name?.match(/^[a-z0-9][a-z0-9.-]*$/)?.[0];
}

/**
 * True if an interrupted restore has partly filled the volume, and no other PVC has been bound to
 * it since.
 */
export const hasUnfinishedCopy = ({ metadata, spec }: PersistentVolume) =>
  !!spec?.claimRef?.uid && metadata.annotations?.[UNFINISHED_COPY_ANNOTATION] === spec.claimRef.uid;

/**
 * Finds the own volume of a PVC that does not exist yet. The volume's `claimRef` may still refer to
 * an earlier PVC of the same name.
 */
export function ownVolumeOf(claim: PersistentVolumeClaim, volumes: readonly PersistentVolume[]) {
  const isOwn = (volume: PersistentVolume) => {
    const { claimRef, persistentVolumeReclaimPolicy: policy } = volume.spec ?? {};
    const isNamed = nameOf(volume) === namedVolumeOf(claim);
    if (!claimRef) return isNamed;
    if (claimRef.name !== nameOf(claim) || claimRef.namespace !== namespaceOf(claim)) return false;
    return !claimRef.uid || (policy === 'Retain' && (isNamed || hasUnfinishedCopy(volume)));
  };
  const own = volumes.filter(
    (volume) => !isTerminating(volume) && isOwn(volume) && !volumeMismatchOf(volume, claim),
  );
  // A volume that the user has reserved through `claimRef` takes precedence over the volume that
  // the PVC names.
  return own.find(({ spec }) => spec?.claimRef && !spec.claimRef.uid) ?? own[0];
}
