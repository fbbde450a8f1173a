// `backup list --max-age`: whether each application has a good backup that is recent. Pure.
import { humanDuration } from '../../../core/api/meta/duration.ts';
import {
  failureOf,
  isPartial,
  isVerified,
  type DescribedBackup,
} from '../format/backup-description.ts';
import { scopeOf, timeOfName } from '../format/backup-format.ts';
import { breakText, openBreaks } from './holds.ts';

export interface AgeLimit {
  readonly nowMs: number;
  readonly maxAgeMs: number;
  readonly scopes: readonly string[];
  /** Only a backup that has passed its verification counts. */
  readonly verified?: boolean | undefined;
  /** All backups of the location. A break may hold one of another scope. */
  readonly all?: readonly DescribedBackup[];
}

/** A sentence for each scope whose last good backup is too old, missing or of other data. */
export function staleBackups(
  backups: readonly DescribedBackup[],
  { nowMs, maxAgeMs, scopes, verified, all = backups }: AgeLimit,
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
    const counted = verified
      ? backups.findLast((one) => isUsable(one) && isVerified(one, scope))
      : last;
    if (!counted) return `${scope} has no verified backup`;
    const ageMs = nowMs - timeOfName(counted.name);
    return ageMs > maxAgeMs
      ? `the last ${verified ? 'verified' : 'good'} backup of ${scope} is ${humanDuration(ageMs)} old`
      : [];
  });
}
