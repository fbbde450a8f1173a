// `backup list --max-age` with --keep options: finds the backups that retention has left behind.
import { workOf } from '../../../core/volume-copy/work.ts';
import { isGood, isVerified, type DescribedBackup } from '../format/backup-description.ts';
import { scopeOf, timeOfName } from '../format/backup-format.ts';
import { recordedIdentity } from '../format/cluster-id.ts';
import type { BackupPlace } from '../storage/backup-place.ts';
import type { AgeLimit } from './backup-age.ts';
import { removeOld } from './remove-old.ts';
import type { RetentionPolicy } from './retention.ts';

/**
 * Those that had already expired `maxAgeMs` ago. A later backup does not count, because it may have
 * been taken by hand, or its Job may still be running.
 */
export async function overdueBackups(
  place: BackupPlace,
  backups: readonly DescribedBackup[],
  { nowMs, maxAgeMs, scopes, verified, policy }: AgeLimit & { readonly policy: RetentionPolicy },
): Promise<string[]> {
  const overdue = new Set<string>();
  const due = backups.filter((one) => isGood(one) && nowMs - timeOfName(one.name) > maxAgeMs);
  for (const scope of scopes) {
    const last = due.findLast(
      (one) => scopeOf(one.name) === scope && (!verified || isVerified(one, scope)),
    );
    if (!last?.info) continue;
    const retention = {
      name: last.name,
      info: last.info,
      here: recordedIdentity(last.info),
      policy,
    };
    const { deleted } = await removeOld(place, { ...retention, isDryRun: true }, workOf({}));
    for (const name of deleted) overdue.add(name);
  }
  // Replaced data expires by the clock, and so between two runs.
  return backups
    .filter(({ name, info }) => overdue.has(name) && !info?.previous)
    .map(({ name }) => name);
}
