// How snapshots are tagged, and which of those in a namespace's repository may be forgotten. Pure.
import { isBackupName, timeOfName } from '../../format/backup-format.ts';
import type { ListedResticSnapshot } from './outcome.ts';

/**
 * How long the snapshots of a backup without a description are kept. A concurrent backup has no
 * description until it ends, and a first backup may take days.
 */
const UNFINISHED_MS_MAX = 7 * 24 * 3600 * 1000;
const BACKUP = 'backup=';

export const tagsOf = (location: string, backup: string) => [
  '--host=ordinal',
  `--tag=${location}`,
  `--tag=${BACKUP}${backup}`,
];

/**
 * The host name for a snapshot that `restic rewrite` creates. Such a snapshot keeps the tags of its
 * original, so the host name has to identify the backup.
 */
export const rewrittenSnapshotHost = (backup: string) => `${backup}_parent`;

export function backupOf({ hostname = '', tags }: ListedResticSnapshot): string | undefined {
  const tagged = tags?.find((tag) => tag.startsWith(BACKUP))?.slice(BACKUP.length);
  return [hostname.split('_')[0], tagged].find((name) => name && isBackupName(name));
}

export interface LeftoverCriteria {
  /** The tag of the location. Any other snapshot is somebody else's. */
  readonly tag: string;
  /**
   * The snapshots that each finished or deleted backup needs. The value is undefined if they are
   * unknown.
   */
  readonly needed: ReadonlyMap<string, readonly string[] | undefined>;
  /** True if `needed` is complete, so that a backup that it lacks is known not to exist. */
  readonly isWhole: boolean;
  readonly nowMs: number;
}

export function leftoverSnapshotIds(
  all: readonly ListedResticSnapshot[],
  accounts: LeftoverCriteria,
): string[] {
  const { tag, needed, isWhole, nowMs } = accounts;
  const isLeftOver = (snapshot: ListedResticSnapshot) => {
    const backup = backupOf(snapshot);
    if (backup === undefined || !snapshot.tags?.includes(tag)) return false;
    if (!needed.has(backup)) return isWhole && nowMs - timeOfName(backup) > UNFINISHED_MS_MAX;
    return needed.get(backup)?.includes(snapshot.id) === false;
  };
  return all.filter(isLeftOver).map(({ id }) => id);
}
