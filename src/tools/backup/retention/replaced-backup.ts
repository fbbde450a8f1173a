// Which earlier backup a new backup in a file replaces. Pure.
import type { DescribedBackup } from '../format/backup-description.ts';
import { backupScopeOf, timeOfName } from '../format/backup-format.ts';
import { inOrderOfTime } from '../format/future-backups.ts';
import { isCutShort } from '../format/partial.ts';
import { heldBackups } from './holds.ts';
import { lastBackupsWhenReady } from './last-ready.ts';
import { isOfSameSeries, type RetentionInput } from './plan-removal.ts';
import { hasRules } from './retention.ts';

/**
 * The last backup of the same application and cluster, unless it has something that the new one
 * lacks. With a policy, nothing is replaced, because the retention then decides.
 */
export function replacedBackup(
  { name, info, here, policy }: RetentionInput,
  related: readonly DescribedBackup[],
): string | undefined {
  const series = related.filter(
    (other) =>
      other.name < name &&
      backupScopeOf(other.name) === backupScopeOf(name) &&
      isOfSameSeries(other.info, info, here) &&
      !other.info?.previous &&
      !isCutShort(other.info),
  );
  const last = series.at(-1);
  if (!last || hasRules(policy) || info.previous) return undefined;
  const lacked = new Set(last.info?.leftOut?.map(({ what }) => what));
  const isNeeded =
    info.leftOut?.some(({ what }) => !lacked.has(what)) ||
    heldBackups(inOrderOfTime([...related, { name, info }], timeOfName(name))).has(last.name) ||
    lastBackupsWhenReady(series, info).some(([ready]) => ready === last.name);
  return isNeeded ? undefined : last.name;
}
