// `--keep`: removes old backups.
import { scopeOf } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';

export async function removeOld(place: BackupPlace, scope: string, keep: number): Promise<void> {
  const names = (await place.list()).filter((name) => scopeOf(name) === scope);
  for (const name of names.slice(0, -keep)) await place.remove(name);
}
