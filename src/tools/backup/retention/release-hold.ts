// `backup release`: lets retention delete the last backup before a break.
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { RELEASE_FILE, scopeOf } from '../format/backup-format.ts';
import type { OpenPlace } from '../storage/open-place.ts';
import { heldBackups } from './holds.ts';
import { describeRelated } from './read-history.ts';

/** Deletes nothing. Returns the name of the backup. Throws OrdinalError unless it is held. */
export async function releaseHold({ place, backup }: OpenPlace): Promise<string> {
  const action = '`ordinal backup list SOURCE` shows which backups are held';
  if (backup === undefined) {
    const message = '`backup release` needs the name of a backup at the end of the source';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const all = await describeRelated(place, scopeOf(backup), await place.list());
  const found = all.find(({ name }) => name === backup);
  if (!found) {
    throw new OrdinalError('ORD_BACKUP_MISSING', `the backup ${backup} does not exist`, { action });
  }
  if (found.isReleased) return backup;
  if (!heldBackups(all).has(backup)) {
    throw new OrdinalError('ORD_BACKUP_WHAT', `the backup ${backup} is not held`, { action });
  }
  const time = new Date(systemClock.now()).toISOString();
  await place.amend(backup, RELEASE_FILE, Buffer.from(`${JSON.stringify({ time })}\n`));
  return backup;
}
