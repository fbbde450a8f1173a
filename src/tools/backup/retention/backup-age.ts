// `backup list --max-age`: whether each application has a good backup that is recent. Pure.
import { humanDuration } from '../../../core/api/meta/duration.ts';
import { failureOf, isPartial, type DescribedBackup } from '../format/backup-description.ts';
import { scopeOf, timeOfName } from '../format/backup-format.ts';
import { breakText, openBreaks } from './holds.ts';

interface AgeLimit {
  readonly nowMs: number;
  readonly maxAgeMs: number;
  readonly scopes: readonly string[];
  /** All backups of the location. A break may hold one of another scope. */
  readonly all?: readonly DescribedBackup[];
}

/** A sentence for each scope whose last good backup is too old, missing or of other data. */
export function staleBackups(
  backups: readonly DescribedBackup[],
  { nowMs, maxAgeMs, scopes, all = backups }: AgeLimit,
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
    const lost = openBreaks(last, all, scope).find(({ state }) => state === 'total');
    if (lost)
      return `the last backup of ${scope} does not continue the earlier data: ${breakText(lost, all)}`;
    const ageMs = nowMs - timeOfName(last.name);
    return ageMs > maxAgeMs
      ? `the last good backup of ${scope} is ${humanDuration(ageMs)} old`
      : [];
  });
}
