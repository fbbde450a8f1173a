// Tracks where the data of a PVC came from after a migration, a move or a reassignment. Backups use
// this to distinguish such a PVC from one that was recreated empty.
import type { PersistentVolume, PersistentVolumeClaim } from '../generated/types.ts';
import { uidOf } from '../meta/object.ts';
import { RESTORED_UID, restoredFromOf } from './restore-marks.ts';

/**
 * The PVC annotation that records the origin of its data. Manifests may copy it to other PVCs, so
 * it counts only if the PVC is bound to the PersistentVolume that the annotation names.
 */
export const DATA_ORIGIN = 'ordinal.dev/data-origin';

/**
 * How many PVC UIDs are remembered. After more migrations than this between two backups, the PVC
 * appears to have been replaced.
 */
const CLAIMS_MAX = 8;

export interface DataOrigin {
  /** The UIDs of the PVCs that have had this data, the present one first. */
  readonly claims: readonly string[];
  /** The last restore that wrote the data. The time tells two restores of one backup apart. */
  readonly restore?: { readonly backup: string; readonly time: string } | undefined;
}

export function dataOriginOf(claim: PersistentVolumeClaim): DataOrigin {
  const inherited = inheritedOrigin(claim);
  const backup = restoredFromOf(claim);
  return {
    claims: [...new Set([uidOf(claim), ...(inherited?.claims ?? [])])].slice(0, CLAIMS_MAX),
    restore: backup === undefined ? inherited?.restore : { backup, time: restoreTimeOf(claim) },
  };
}

/**
 * Returns the data origin annotation for a new PVC that is bound to `volume` and now holds the data
 * of the PVC `old`.
 */
export const originMark = (old: PersistentVolumeClaim, volume: string) => ({
  [DATA_ORIGIN]: JSON.stringify({ volume, ...dataOriginOf(old) }),
});

/**
 * The annotation that a restore has left on a volume, unless another PVC has had it since.
 */
export function originOnVolume({ metadata, spec }: PersistentVolume): Record<string, string> {
  const text = metadata.annotations?.[DATA_ORIGIN];
  const uid = spec?.claimRef?.uid;
  return uid && text?.includes(`"${uid}"`) ? { [DATA_ORIGIN]: text } : {};
}

function inheritedOrigin({ metadata, spec }: PersistentVolumeClaim): DataOrigin | undefined {
  try {
    const text = metadata.annotations?.[DATA_ORIGIN] ?? '';
    const { volume, claims, restore } = JSON.parse(text) as DataOrigin & { volume: string };
    if (!volume || volume !== spec?.volumeName) return undefined;
    return {
      claims: claims.map(String),
      restore: restore && { backup: `${restore.backup}`, time: `${restore.time}` },
    };
  } catch {
    return undefined;
  }
}

function restoreTimeOf({ metadata }: PersistentVolumeClaim): string {
  const writer = metadata.managedFields?.find(({ fieldsV1 }) =>
    JSON.stringify(fieldsV1 ?? {}).includes(`"f:${RESTORED_UID}"`),
  );
  return writer?.time ?? '';
}
