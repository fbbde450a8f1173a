// Which backups stay because members were not ready after a newer one, whose configuration may
// therefore not start. Pure.
import { isUsableBackup, type DescribedBackup } from '../format/backup-description.ts';
import {
  type BackupInfo,
  backupScopeOf,
  namespaceScope,
  namespaceIn,
} from '../format/backup-format.ts';
import { clusterOriginOf, recordedIdentity } from '../format/cluster-id.ts';
import { isCutShort } from '../format/partial.ts';
import { backupViewsWithScope } from '../format/scope-view.ts';

/**
 * Returns the names of the backups to keep, each with the members that were ready after it.
 * `series` has the oldest first. Each unready workload also keeps a backup of its own, because
 * another one may have been down for much longer.
 */
export function lastBackupsWhenReady(
  series: readonly DescribedBackup[],
  { unready = [] }: BackupInfo,
): [name: string, members: string][] {
  if (unready.length === 0) return [];
  const whole = series.filter(({ info }) => info && !info.previous && !isCutShort(info));
  const allReady = whole.filter(({ info }) => !info?.unready?.length);
  const readyIn = (scope: string) =>
    backupViewsWithScope(whole, scope).filter(({ info }) => !info?.unready?.includes(scope));
  return [
    ...lastOf(allReady, 'all members'),
    ...unready.flatMap((scope) => lastOf(readyIn(scope), `the members of ${scope}`)),
  ];
}

/** A backup that is partial or has failed its verification does not displace a good one. */
const lastOf = (ready: readonly DescribedBackup[], members: string): [string, string][] =>
  [ready.at(-1), ready.findLast(isUsableBackup)].flatMap((backup) =>
    backup ? [[backup.name, members]] : [],
  );

/** For a restore of `scope` that has chosen a backup. Undefined unless an earlier may be better. */
export function unreadyWarning(
  { name, info }: { readonly name: string; readonly info: BackupInfo },
  all: readonly DescribedBackup[],
  scope = backupScopeOf(name),
): string | undefined {
  const isWanted = (workload: string) =>
    [workload, namespaceScope(namespaceIn(workload)), backupScopeOf(name)].includes(scope);
  const [workload] = info.unready?.filter(isWanted) ?? [];
  if (workload === undefined) return undefined;
  const ready = backupViewsWithScope(all, workload).findLast(
    (other) =>
      other.name < name &&
      isUsableBackup(other) &&
      clusterOriginOf(other.info, recordedIdentity(info)) !== 'other' &&
      !other.info?.unready?.includes(workload),
  );
  return (
    ready &&
    `warning: members of ${workload} were not ready after the backup ${name}. If they do not start, name the backup ${ready.name}, after which they were ready`
  );
}
