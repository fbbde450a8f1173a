// `backup release`: lets retention delete the last backup before a break, or the source of a
// restore that was given up.
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { describeBackups, type DescribedBackup } from '../format/backup-description.ts';
import {
  HOLD_RELEASED_FILE,
  backupScopeOf,
  RELEASED_NAMESPACES_FILE,
  namespaceIn,
} from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { inOrderOfTime } from '../format/future-backups.ts';
import { readRestoreHolds, writeRestoreHolds } from '../format/restore-holds.ts';
import { isPattern } from '../plan/namespace-patterns.ts';
import type { OpenedLocation } from '../storage/open-location.ts';
import { heldBackups } from './holds.ts';
import { planHoldRelease } from './many-holds.ts';
import { describeRelatedBackups } from './read-history.ts';

const SEE_HOLDS = '`ordinal backup list SOURCE` shows which backups are held';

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
  const action = SEE_HOLDS;
  if (backup === undefined) {
    const message = '`backup release` needs the name of a backup at the end of the source, or -n';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const all = await describeRelatedBackups(place, backupScopeOf(backup), await place.list());
  const found = all.find(({ name }) => name === backup);
  if (!found) {
    throw new OrdinalError('ORD_BACKUP_MISSING', `the backup ${backup} does not exist`, {
      action: `replace SOURCE with the location of your backups; ${action}`,
    });
  }
  const wasRestored = await releaseRestores(place, backup, namespace);
  const { isReleased, releasedNamespaces = [] } = found;
  const holders = new Set(
    heldBackups(all)
      .get(backup)
      ?.map(({ group }) => namespaceIn(group)),
  );
  const others = [...holders].filter((holder) => holder !== (namespace ?? holder));
  const result = { released: backup, ...(others.length > 0 && { stillHeldFor: others }) };
  if (isReleased || releasedNamespaces.includes(namespace ?? '')) return result;
  if (holders.size === others.length) {
    if (wasRestored) return result;
    const message = `the backup ${backup} is not held${namespace ? ` for namespace ${namespace}` : ''}`;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  await storeRelease(place, found, namespace ? [namespace] : undefined);
  return result;
}

/** Returns false if no restore holds the backup. A record that cannot be read is removed too. */
async function releaseRestores(place: BackupLocation, backup: string, namespace?: string) {
  const holds = await readRestoreHolds(place, backup).catch(() => undefined);
  const left = (holds ?? []).filter(
    ({ claims }) => namespace && !claims.some((claim) => namespaceIn(claim) === namespace),
  );
  if (left.length === holds?.length) return false;
  await writeRestoreHolds(place, backup, left);
  return true;
}

/**
 * Releases all holds of a namespace, or of those that match a pattern, in the location or on the
 * backup that it names. Throws OrdinalError if there is none.
 */
export async function releaseNamespaces({ place, backup }: OpenedLocation, pattern: string) {
  const all = inOrderOfTime(await describeBackups(place, await place.list()), systemClock.now());
  const { releases, spared } = planHoldRelease(all, pattern);
  const held = all.filter(({ name }) => releases.has(name) && name === (backup ?? name));
  if (held.length === 0) {
    const what = isPattern(pattern) ? 'a deleted or excluded namespace that matches' : 'namespace';
    const message = `no backup is held for ${what} ${pattern}`;
    const action = spared.length > 0 ? stillBackedUpText(spared) : SEE_HOLDS;
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  for (const one of held) await storeRelease(place, one, releases.get(one.name));
  const backups = held.map(({ name }) => name);
  return {
    backups,
    namespaces: [...new Set(backups.flatMap((name) => releases.get(name)!))],
    spared,
  };
}

export const stillBackedUpText = (namespaces: readonly string[]) =>
  `a pattern does not release namespaces that are still backed up, so name each with -n: ${abbreviatedList(namespaces)}`;

async function storeRelease(
  place: BackupLocation,
  { name, releasedNamespaces = [] }: DescribedBackup,
  namespaces: readonly string[] | undefined,
): Promise<void> {
  const [file, lines] =
    namespaces && backupScopeOf(name) === 'all'
      ? [RELEASED_NAMESPACES_FILE, [...releasedNamespaces, ...namespaces]]
      : [HOLD_RELEASED_FILE, [JSON.stringify({ time: new Date(systemClock.now()).toISOString() })]];
  await place.amend(name, file, Buffer.from(`${lines.join('\n')}\n`));
}
