// Backups whose names have a time in the future, because a clock was wrong. They must not pass for
// the newest ones. Pure.
import type { DescribedBackup } from './backup-description.ts';
import { isInFuture, timeOfName } from './backup-format.ts';

/**
 * Sorts the backups by the time when they were taken, with those from the future first. Earlier
 * versions carried one wrong time over to all later names, but recorded the real time in `created`.
 */
export function inOrderOfTime<T extends DescribedBackup>(
  backups: readonly T[],
  nowMs: number,
): T[] {
  const timeOf = ({ name, info }: T) => {
    const createdMs = Date.parse(info?.created ?? '');
    if (!isInFuture(name, nowMs)) return timeOfName(name);
    return createdMs <= nowMs ? createdMs : 0;
  };
  return backups.toSorted((one, other) => timeOf(one) - timeOf(other));
}

/** One warning if any of the backups has a time in the future, and otherwise none. */
export function futureWarnings(names: readonly string[], nowMs: number): string[] {
  const future = names.filter((name) => isInFuture(name, nowMs));
  if (future.length === 0) return [];
  const subject = `the backup ${future[0]}${future.length > 1 ? ` and ${future.length - 1} more have` : ' has'}`;
  return [
    `warning: ${subject} a time in the future; the time here is ${new Date(nowMs).toISOString()}. Such a backup does not count as recent, and retention neither counts nor deletes it; correct the clock that is wrong`,
  ];
}
