// `backup release`: lets retention delete the last backup before a break.
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import {
  HOLD_RELEASED_FILE,
  scopeOf,
  RELEASED_NAMESPACES_FILE,
  namespaceIn,
} from '../format/backup-format.ts';
import type { OpenedLocation } from '../storage/open-place.ts';
import { heldBackups } from './holds.ts';
import { describeRelatedBackups } from './read-history.ts';

interface Release {
  readonly released: string;
  /** The other namespaces whose breaks hold the backup. */
  readonly stillHeldFor?: readonly string[];
}

/**
 * Releases the retention holds on a backup, for one namespace or for all. It deletes nothing.
 * Throws OrdinalError if the backup is not held.
 */
export async function releaseHold(
  { place, backup }: OpenedLocation,
  namespace?: string,
): Promise<Release> {
  const action = '`ordinal backup list SOURCE` shows which backups are held';
  if (backup === undefined) {
    const message = '`backup release` needs the name of a backup at the end of the source';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const all = await describeRelatedBackups(place, scopeOf(backup), await place.list());
  const found = all.find(({ name }) => name === backup);
  if (!found) {
    throw new OrdinalError('ORD_BACKUP_MISSING', `the backup ${backup} does not exist`, { action });
  }
  const { isReleased, releasedNamespaces = [] } = found;
  const holders = new Set(
    heldBackups(all)
      .get(backup)
      ?.map(({ group }) => namespaceIn(group)),
  );
  const others = [...holders].filter((one) => one !== (namespace ?? one));
  const result = { released: backup, ...(others.length > 0 && { stillHeldFor: others }) };
  if (isReleased || releasedNamespaces.includes(namespace ?? '')) return result;
  if (holders.size === others.length) {
    const message = `the backup ${backup} is not held${namespace ? ` for namespace ${namespace}` : ''}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const [file, lines] =
    namespace && scopeOf(backup) === 'all'
      ? [RELEASED_NAMESPACES_FILE, [...releasedNamespaces, namespace]]
      : [HOLD_RELEASED_FILE, [JSON.stringify({ time: new Date(systemClock.now()).toISOString() })]];
  await place.amend(backup, file, Buffer.from(`${lines.join('\n')}\n`));
  return result;
}
