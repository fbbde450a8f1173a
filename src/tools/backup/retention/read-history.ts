// Reads what the earlier backups in a location say about the volumes of a new one.
import {
  describeBackups,
  readDescription,
  type DescribedBackup,
} from '../format/backup-description.ts';
import {
  backupScopeOf,
  ignoreDamaged,
  namespaceIn,
  volumeFilesOf,
} from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import type { VolumeMeasure } from '../format/volume-record.ts';

export const areRelatedScopes = (one: string, other: string) =>
  one === 'all' || other === 'all' || namespaceIn(one) === namespaceIn(other);

/** The backups that may have volumes in common with one of `scope`, the oldest first. */
export async function describeRelatedBackups(
  place: BackupLocation,
  scope: string,
  names: readonly string[],
): Promise<DescribedBackup[]> {
  return await describeBackups(
    place,
    names.filter((name) => areRelatedScopes(backupScopeOf(name), scope)),
  );
}

/**
 * Measures the volumes of backups whose descriptions list no volumes. The result is keyed by backup
 * and PVC.
 */
export async function measureLegacyBackups(place: BackupLocation, names: readonly string[]) {
  const all = new Map<string, Map<string, VolumeMeasure>>();
  for (const name of names) {
    const description = await readDescription(place, name).catch(ignoreDamaged);
    if (!description) continue;
    const sizes = await place.sizes(name);
    const measures = volumeFilesOf(description.sums).map(
      ({ namespace, claim, compression, files }) => {
        const storedBytes = files.reduce((sum, file) => sum + (sizes.get(file) ?? 0), 0);
        return [`${namespace}/${claim}`, { storedBytes, compression }] as const;
      },
    );
    all.set(name, new Map(measures));
  }
  return all;
}
