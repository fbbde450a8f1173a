// Keeps the Secrets that open a restic location out of the backups in that location. Pure.
import type { Secret } from '../../../../core/api/generated/types.ts';
import { groupKindOf } from '../../../../core/api/meta/group-kind.ts';
import { titleOf, nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { Environment } from '../../../../core/client/connection/proxy.ts';
import { isRestic, NAMESPACE_ACCESS_NAME } from '../../plan/restic-names.ts';
import type { BackupObjects } from './backup-objects.ts';

export function withoutCredentials(
  read: BackupObjects,
  { to, environment = {} }: { readonly to: string; readonly environment?: Environment },
): BackupObjects {
  if (!isRestic(to)) return read;
  const opens = (object: KubernetesObject) => {
    if (groupKindOf(object) !== '/Secret') return false;
    const password = Buffer.from((object as Secret).data?.['RESTIC_PASSWORD'] ?? '', 'base64');
    const isOurs = password.length > 0 && password.toString() === environment['RESTIC_PASSWORD'];
    return isOurs || nameOf(object) === NAMESPACE_ACCESS_NAME;
  };
  const reason = 'it has credentials of this location, so it is not in the backup; keep a copy';
  const notes = read.objects.filter(opens).map((object) => ({ what: titleOf(object), reason }));
  const objects = read.objects.filter((object) => !opens(object));
  return { ...read, objects, notes: [...read.notes, ...notes] };
}
