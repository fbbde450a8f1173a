// Keeps the source of an unfinished restore from being deleted. It has two witnesses: the holds
// that are stored with the backup, and the marks in the cluster, which also show a restore that
// could only read the location.
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { quotedCommand } from '../../../core/base/pure/command.ts';
import type { Client } from '../../../core/client/client.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { backupScopeOf, namespaceIn } from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { readRestoreHolds } from '../format/restore-holds.ts';
import { claimsAwaiting, hasEnded, type TargetView } from './restore-progress.ts';
import { RestoreTargets } from './restore-targets.ts';

export interface GuardOptions {
  /** Absent for a command that has no cluster. */
  readonly client?: Client | undefined;
  /** The location as the user has named it. */
  readonly source?: string | undefined;
}

/** Returns a function that tells whether a backup has to stay, and then prints why. */
export function restoreGuard(
  place: BackupLocation,
  { client, source = 'SOURCE' }: GuardOptions,
  { warn, signal }: Pick<OperationContext, 'warn' | 'signal'>,
): (backup: string) => Promise<boolean> {
  const targets = client && new RestoreTargets(client);
  return async (backup) => {
    const path = `${source.replace(/\/+$/, '')}/${backup}`;
    const release = `run ${quotedCommand('ordinal', 'backup', 'release', path)}`;
    const kept = `the backup ${backup} is kept, because`;
    try {
      const found = await findUnfinished(place, backup, targets);
      if (!found) return false;
      const why = quotedCommand('ordinal', 'why', '-n', namespaceIn(found.claims[0] ?? ''));
      warn(
        `${kept} its restore into PVC ${abbreviatedList([...new Set(found.claims)])} has not ended`,
        found.isMarked
          ? `finish that restore or call it off; ${why} shows how`
          : `finish that restore; if you have given it up, ${release}`,
      );
    } catch (error) {
      signal.throwIfAborted();
      warn(
        `${kept} it is unknown whether a restore needs it: ${errorMessage(error)}`,
        `if this lasts and no restore needs it, ${release}`,
      );
    }
    return true;
  };
}

async function findUnfinished(
  place: BackupLocation,
  backup: string,
  targets: RestoreTargets | undefined,
) {
  const scope = backupScopeOf(backup);
  const marked = (view: TargetView | undefined) => (view ? claimsAwaiting(backup, view) : []);
  const atHome = marked(await targets?.view(scope === 'all' ? '' : namespaceIn(scope)));
  if (atHome.length > 0) return { claims: atHome, isMarked: true };
  for (const hold of await readRestoreHolds(place, backup)) {
    const view = await targets?.viewFor(hold);
    if (!view || !hasEnded(backup, hold, { view, nowMs: systemClock.now() }))
      return { claims: hold.claims, isMarked: false };
  }
  return undefined;
}
