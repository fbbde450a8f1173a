// A restore records itself with its backup, so that retention spares that backup even where it
// cannot ask the cluster of the restore.
import { isJsonObject } from '../../../core/api/meta/object.ts';
import { damagedBackupError, RESTORES_FILE, type ClusterIdentity } from './backup-format.ts';
import type { BackupLocation } from './backup-location.ts';

export interface RestoreHold {
  readonly cluster: ClusterIdentity;
  /** The PVCs that get the data, such as `shop/data-web-0`. */
  readonly claims: readonly string[];
  readonly since: string;
  /** The restore creates missing PVCs or a copy, which may leave no marks in the cluster. */
  readonly isCreating?: boolean;
  /** The command has ended without finishing the restore. A killed one cannot record that. */
  readonly isInterrupted?: boolean;
}

const isHold = (value: unknown): value is RestoreHold =>
  isJsonObject(value) &&
  isJsonObject(value['cluster']) &&
  typeof value['since'] === 'string' &&
  Array.isArray(value['claims']) &&
  value['claims'].every((claim) => typeof claim === 'string' && /^[a-z0-9-]+\/[^/]+$/.test(claim));

/** Throws OrdinalError `ORD_BACKUP_DAMAGED`. */
export async function readRestoreHolds(
  place: BackupLocation,
  backup: string,
): Promise<RestoreHold[]> {
  const text = (await place.read(backup, RESTORES_FILE))?.toString() || '[]';
  try {
    const holds: unknown = JSON.parse(text);
    if (Array.isArray(holds) && holds.every(isHold)) return holds;
  } catch {
    // It is reported below.
  }
  throw damagedBackupError(backup, RESTORES_FILE);
}

export const writeRestoreHolds = (
  place: BackupLocation,
  backup: string,
  holds: readonly RestoreHold[],
) =>
  place.amend(
    backup,
    RESTORES_FILE,
    holds.length > 0 ? Buffer.from(`${JSON.stringify(holds)}\n`) : undefined,
  );
