// One forgotten option must not put Secrets in clear text beside encrypted backups.
import { namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { readDescription } from '../../format/backup-description.ts';
import {
  backupScopeOf,
  ignoreDamaged,
  isEncrypted,
  namespaceIn,
  namespaceScope,
  type BackupInfo,
  type ClusterIdentity,
} from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import { clusterOriginOf } from '../../format/cluster-id.ts';
import { scopesIn, scopeText } from '../../format/scope-view.ts';
import { byNamespace } from '../../objects/claim-users.ts';
import { coveredScopes } from '../../objects/named-objects.ts';
import { areRelatedScopes } from '../../retention/read-history.ts';

interface Subject {
  readonly scope: string;
  /** The objects that the new backup is going to have. */
  readonly objects: readonly KubernetesObject[];
  /** The backups in the location, the oldest first. */
  readonly names: readonly string[];
  readonly here: ClusterIdentity;
}

/**
 * Finds the subject, or a namespace or an application in it, whose newest backup from this cluster
 * is encrypted. Usually the last backup has them all, so that no other is read.
 */
export async function lastBackupIfEncrypted(place: BackupLocation, subject: Subject) {
  // restic encrypts every backup.
  if (place.engine) return undefined;
  const { scope, names, here } = subject;
  let open = [scope, ...partsOf(subject).filter((part) => part !== scope)];
  for (const name of names.toReversed()) {
    if (!open.some((part) => mayContain(name, part))) continue;
    const { info } = (await readDescription(place, name).catch(ignoreDamaged)) ?? {};
    if (!info || info.previous || clusterOriginOf(info, here) === 'other') continue;
    const stored = open.filter(containedIn(name, info));
    if (stored[0] !== undefined && isEncrypted(info)) return { name, info, scope: stored[0] };
    // The backup of one set names its operator's object, but lacks the other sets of that.
    const isWhole = (part: string) =>
      part !== scope || !info.contains || scopesIn({ name, info }).includes(scope);
    open = open.filter((part) => !stored.includes(part) || !isWhole(part));
  }
  return undefined;
}

const partsOf = ({ scope, objects }: Subject) =>
  byNamespace(objects.filter(namespaceOf)).flatMap((near) => [
    ...(scope === 'all' ? [namespaceScope(namespaceOf(near[0]!))] : []),
    ...coveredScopes(near),
  ]);

const mayContain = (name: string, scope: string) =>
  backupScopeOf(name) === 'all' ||
  (scope !== 'all' && areRelatedScopes(backupScopeOf(name), scope));

function containedIn(name: string, info: BackupInfo): (scope: string) => boolean {
  // A backup of the cluster from an earlier version does not list its applications.
  if (backupScopeOf(name) === 'all' && !info.contains)
    return (scope) => !info.excluded?.includes(namespaceIn(scope));
  const isApplication = (scope: string) => scope !== namespaceScope(namespaceIn(scope));
  const scopes = new Set([
    ...scopesIn({ name, info }),
    ...(info.contains ?? []).filter(isApplication),
  ]);
  return (scope) => scopes.has(scope);
}

/** Throws OrdinalError `ORD_BACKUP_KEY`. Backups are not signed, so their keys are never reused. */
export async function refuseClearText(place: BackupLocation, subject: Subject): Promise<void> {
  const last = await lastBackupIfEncrypted(place, subject);
  if (!last) return;
  const which = last.scope === subject.scope ? 'one' : `backup of ${scopeText(last.scope)}`;
  const message = `this backup would store Secrets and data in clear text, although the last ${which}, ${last.name}, is encrypted to ${last.info.recipients?.join(', ')}`;
  const action =
    'check that those are your keys, and pass each with --recipient; for backups in clear text, choose a new location';
  throw new OrdinalError('ORD_BACKUP_KEY', message, { action });
}
