// `restore --list --max-age`: whether each application has a good backup that is recent. Pure.
import { humanDuration } from '../../api/meta/duration.ts';
import { failureOf, isPartial, type DescribedBackup } from '../format/backup-description.ts';
import { scopeOf, timeOfName } from '../format/backup-format.ts';

/** A sentence for each set in `backups` whose last good backup is too old or missing. */
export function staleBackups(
  backups: readonly DescribedBackup[],
  { nowMs, maxAgeMs, scopes }: { nowMs: number; maxAgeMs: number; scopes: readonly string[] },
): string[] {
  return scopes.flatMap((scope) => {
    const isUsable = (backup: DescribedBackup) => {
      const { name, info } = backup;
      const isOwn = scopeOf(name) === scope;
      const contains = isOwn || scopeOf(name) === 'all' || info?.covers?.includes(scope);
      if (!contains || !info || info.previous || isPartial(info)) return false;
      return !failureOf(backup, isOwn ? undefined : scope);
    };
    const last = backups.findLast(isUsable);
    if (!last) return `${scope} has no good backup`;
    const ageMs = nowMs - timeOfName(last.name);
    return ageMs > maxAgeMs
      ? `the last good backup of ${scope} is ${humanDuration(ageMs)} old`
      : [];
  });
}
