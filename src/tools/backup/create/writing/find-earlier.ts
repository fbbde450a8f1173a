// Chooses the backup whose files a new one may reuse.
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { readDescription } from '../../format/backup-description.ts';
import {
  backupScopeOf,
  ignoreDamaged,
  isInFuture,
  type ClusterIdentity,
} from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { clusterOriginOf } from '../../format/cluster-id.ts';
import { DAMAGE_FAILURE, readVerifications } from '../../format/verifications.ts';
import type { PreviousBackup } from '../../format/volume-index.ts';

interface Candidates {
  readonly scope: string;
  /** The backups in the location. */
  readonly names: readonly string[];
  readonly created: string;
  readonly here: ClusterIdentity;
}

/**
 * Returns the backups in which a verification has found damaged files, and an earlier backup that
 * shares no file with them.
 *
 * For example, Monday's backup is found damaged on Wednesday. Tuesday's may have a hard link to the
 * same file, so Wednesday's reuses nothing, and records Monday's in `unsharedWith`. Thursday's can
 * therefore reuse Wednesday's files.
 */
export async function findEarlier(
  place: BackupLocation,
  { scope, names, here, created }: Candidates,
  { warn }: OperationContext,
): Promise<{ earlier?: PreviousBackup; damaged: string[] }> {
  // restic reuses data by itself, and has its own marks of damage.
  if (place.engine) return { damaged: [] };
  const all = names.filter((name) => backupScopeOf(name) === scope);
  const older = all.filter((name) => !isInFuture(name, Date.parse(created)));
  const [found, results] = await Promise.all([
    lastReadable(place, older, here),
    Promise.all(all.map((backup) => readVerifications(place, backup))),
  ]);
  const damaged = all.filter((_, at) =>
    results[at]!.some(({ failure }) => failure === DAMAGE_FAILURE),
  );
  if (!found) return { damaged };
  const { backup, info, sums } = found;
  const shared = damaged.findLast((name) => !info.unsharedWith?.includes(name));
  if (shared) {
    warn(`a verification has found damaged files in ${shared}, so all data is stored again`);
    return { damaged };
  }
  const files = new Map([...sums].map(([file, digest]) => [digest, file]));
  return { earlier: { place, backup, sums, files, createdMs: Date.parse(info.created) }, damaged };
}

/** The last of `names` that is from this cluster, or else the last that can be read. */
async function lastReadable(
  place: BackupLocation,
  names: readonly string[],
  here: ClusterIdentity,
) {
  let found;
  for (const backup of names.toReversed()) {
    const description = await readDescription(place, backup).catch(ignoreDamaged);
    const isOwn = clusterOriginOf(description?.info, here) === 'own';
    if (description && (isOwn || !found)) found = { ...description, backup };
    if (isOwn) break;
  }
  return found;
}
