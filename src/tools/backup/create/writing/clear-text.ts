// One forgotten option must not put Secrets in clear text beside encrypted backups.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { readDescription } from '../../format/backup-description.ts';
import {
  backupScopeOf,
  ignoreDamaged,
  isEncrypted,
  namespaceIn,
  type BackupInfo,
  type ClusterIdentity,
} from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { clusterOriginOf } from '../../format/cluster-id.ts';
import { scopesIn } from '../../format/scope-view.ts';
import { areRelatedScopes } from '../../retention/read-history.ts';

interface Subject {
  readonly scope: string;
  /** The backups in the location, the oldest first. */
  readonly names: readonly string[];
  readonly here: ClusterIdentity;
}

/** Returns this cluster's newest backup that contains the subject, if that is encrypted. */
export async function lastBackupIfEncrypted(
  place: BackupLocation,
  { scope, names, here }: Subject,
) {
  // restic encrypts every backup.
  if (place.engine) return undefined;
  const mayContain = (name: string) =>
    areRelatedScopes(backupScopeOf(name), scope) &&
    (scope !== 'all' || backupScopeOf(name) === scope);
  for (const name of names.filter(mayContain).toReversed()) {
    const { info } = (await readDescription(place, name).catch(ignoreDamaged)) ?? {};
    if (!info || info.previous || clusterOriginOf(info, here) === 'other') continue;
    if (contains(name, info, scope)) return isEncrypted(info) ? { name, info } : undefined;
  }
  return undefined;
}

function contains(name: string, info: BackupInfo, scope: string): boolean {
  // A backup of the cluster from an earlier version does not list its applications.
  const isUnlisted = backupScopeOf(name) === 'all' && !info.contains;
  if (isUnlisted) return !info.excluded?.includes(namespaceIn(scope));
  return scopesIn({ name, info }).includes(scope);
}

/** Throws OrdinalError `ORD_BACKUP_KEY`. Backups are not signed, so their keys are never reused. */
export async function refuseClearText(place: BackupLocation, subject: Subject): Promise<void> {
  const last = await lastBackupIfEncrypted(place, subject);
  if (!last) return;
  const message = `this backup would store Secrets and data in clear text, although the last one, ${last.name}, is encrypted to ${last.info.recipients?.join(', ')}`;
  const action =
    'check that those are your keys, and pass each with --recipient; for backups in clear text, choose a new location';
  throw new OrdinalError('ORD_BACKUP_KEY', message, { action });
}
