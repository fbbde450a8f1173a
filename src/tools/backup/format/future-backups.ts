// Backups whose names have a time in the future, because a clock was wrong. They must not pass for
// the newest ones. Pure.
import { warningOf, type Warning } from '../../../core/base/pure/warning.ts';
import type { DescribedBackup } from './backup-description.ts';
import { isInFuture, timeOfName, backupScopeOf, type BackupInfo } from './backup-format.ts';
import { clusterOriginOf, recordedIdentity } from './cluster-id.ts';

/**
 * Sorts the backups by the time when they were taken, with those from the future first. Earlier
 * versions carried one wrong time over to all later names, but recorded the real time in `created`.
 */
export function inOrderOfTime<T extends DescribedBackup>(
  backups: readonly T[],
  nowMs: number,
): T[] {
  const successors = new Map(
    backups.toReversed().map(({ name, info }) => [info?.takenAfter, name]),
  );
  const timeOf = ({ name, info }: T) => {
    const createdMs = Date.parse(info?.created ?? '');
    const successor = successors.get(name);
    if (!isInFuture(name, nowMs)) return successor ? timeOfName(successor) - 1 : timeOfName(name);
    return createdMs <= nowMs ? createdMs : 0;
  };
  return backups.toSorted((one, other) => timeOf(one) - timeOf(other));
}

/**
 * Returns the backup from the future that a new one records as `takenAfter`, so that it does not
 * pass for the newest when its time comes. If there are several, our own clock may be wrong.
 */
export function overtakenBackup(
  own: { readonly name: string; readonly info: BackupInfo },
  earlier: readonly DescribedBackup[],
): string | undefined {
  const later = earlier.filter(
    ({ name, info }) =>
      name > own.name &&
      backupScopeOf(name) === backupScopeOf(own.name) &&
      clusterOriginOf(info, recordedIdentity(own.info)) === 'own',
  );
  return later.length === 1 ? later[0]?.name : undefined;
}

/** One warning if any of the backups has a time in the future, and otherwise none. */
export function futureWarnings(names: readonly string[], nowMs: number): Warning[] {
  const future = names.filter((name) => isInFuture(name, nowMs));
  if (future.length === 0) return [];
  const subject = `the backup ${future[0]}${future.length > 1 ? ` and ${future.length - 1} more have` : ' has'}`;
  return [
    warningOf(
      'future-backup',
      `${subject} a time in the future; the time here is ${new Date(nowMs).toISOString()}. Such a backup does not count as recent, and retention neither counts nor deletes it`,
      'correct the clock that is wrong',
    ),
  ];
}
