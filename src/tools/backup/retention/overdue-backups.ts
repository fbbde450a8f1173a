// `backup list --max-age` with --keep options: finds the backups that retention has left behind.
import { isUsableBackup, isVerified, type DescribedBackup } from '../format/backup-description.ts';
import { backupScopeOf, timeOfName } from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { recordedIdentity } from '../format/cluster-id.ts';
import { readRestoreHolds } from '../format/restore-holds.ts';
import { backupViewForScope } from '../format/scope-view.ts';
import type { AgeLimit } from './backup-age.ts';
import { planRemoval } from './plan-removal.ts';
import { type RetentionPolicy, hasRules } from './retention.ts';

/**
 * Returns the backups that had already expired `maxAgeMs` ago. Backups newer than that are ignored,
 * because they may have been taken by hand, or their Job may not have applied retention yet.
 */
export async function overdueBackups(
  backups: readonly DescribedBackup[],
  {
    nowMs,
    maxAgeMs,
    scopes,
    verified,
    policy,
    all = backups,
    place,
  }: AgeLimit & { readonly policy: RetentionPolicy; readonly place?: BackupLocation },
): Promise<string[]> {
  const overdue: string[] = [];
  const due = backups.filter(({ name }) => hasRules(policy) && nowMs - timeOfName(name) > maxAgeMs);
  for (const scope of scopes) {
    const own = due
      .filter(({ name }) => backupScopeOf(name) === scope)
      .map((backup) => backupViewForScope(backup, scope));
    const { name, info } = own.findLast(verified ? isVerified : isUsableBackup) ?? {};
    if (!name || !info) continue;
    const { removable } = await planRemoval(
      { name, info, here: recordedIdentity(info), policy },
      // Integrity is left unknown, because this check runs hourly and must not read volume data.
      { related: all, nowMs, isIntact: async () => undefined },
    );
    // Replaced data is not reported. It expires by age, and so may expire between two retention
    // runs.
    for (const backup of removable.filter((candidate) => !candidate.info?.previous)) {
      const holds = place && (await readRestoreHolds(place, backup.name).catch(() => []));
      if (!holds?.length) overdue.push(backup.name);
    }
  }
  return overdue;
}
