// `backup list --max-age`: whether each application has a good backup that is recent. Pure.
import { humanDuration } from '../../../core/api/meta/duration.ts';
import { isVerified, type DescribedBackup, isUsableBackup } from '../format/backup-description.ts';
import { timeOfName, namespaceIn, namespaceScope } from '../format/backup-format.ts';
import {
  scopeText,
  backupViewsWithScope,
  namespacesIn,
  backupViewForScope,
} from '../format/scope-view.ts';
import { matchesAnyNamespace } from '../plan/namespace-patterns.ts';
import { historyBreakText, unresolvedBreaks } from './holds.ts';
import { namespacesWithData } from './next-namespaces.ts';
import { isSmaller } from './volume-loss.ts';

export interface AgeLimit {
  readonly nowMs: number;
  readonly maxAgeMs: number;
  readonly scopes: readonly string[];
  /** Only a backup that has passed its verification counts. */
  readonly verified?: boolean | undefined;
  /**
   * All backups in the location, because a break in one scope's history may hold a backup of
   * another scope.
   */
  readonly all?: readonly DescribedBackup[];
}

const DAY_MS = 24 * 3600 * 1000;

/**
 * The scopes that the age check of a cluster covers. They include the namespaces of the last
 * complete backup, so that a later backup by a user with fewer permissions does not hide any.
 */
export function clusterScopes(
  backups: readonly DescribedBackup[],
  excluded: readonly string[] = [],
): string[] {
  const complete = backups.findLast((backup) => isUsableBackup(backupViewForScope(backup, 'all')));
  const namespaces = namespacesIn([complete ?? [], backups.at(-1) ?? []].flat());
  return [
    'all',
    ...namespaces
      .filter((namespace) => !matchesAnyNamespace(excluded, namespace))
      .map(namespaceScope),
  ];
}

/** A sentence for each scope whose last good backup is too old, missing or of other data. */
export function staleBackups(backups: readonly DescribedBackup[], limit: AgeLimit): string[] {
  const { nowMs, maxAgeMs, scopes, all = backups } = limit;
  const ofCluster = scopes.includes('all')
    ? backupViewsWithScope(backups, 'all').findLast(isUsableBackup)
    : undefined;
  return scopes.flatMap((scope) => {
    const last = backupViewsWithScope(backups, scope).findLast(isUsableBackup);
    const subject = scopeText(scope);
    const breaks = last && scope !== 'all' ? unresolvedBreaks(last, all, scope) : [];
    const lost = breaks.find(({ state }) => state === 'total');
    if (lost)
      return `the last backup of ${subject} does not continue the earlier data: ${historyBreakText(lost, all)}`;
    // A namespace whose last backup is the cluster's is covered by the message about the cluster.
    if (scope !== 'all' && scopes.includes('all') && last?.name === ofCluster?.name) return [];
    if (!last) return `${subject} has no good backup`;
    const ageMs = nowMs - timeOfName(last.name);
    return ageMs > maxAgeMs
      ? `the last good backup of ${subject} is ${humanDuration(ageMs)} old`
      : [];
  });
}

/**
 * Returns a message for each scope whose last verified backup is too old or missing. The namespaces
 * of a cluster are verified in turn, so their limit grows by one day for each namespace that has
 * data.
 */
export function unverifiedBackups(
  backups: readonly DescribedBackup[],
  { nowMs, maxAgeMs, scopes }: AgeLimit,
): string[] {
  const ageOf = ({ name }: DescribedBackup) => nowMs - timeOfName(name);
  const inTurn = scopes.includes('all') ? namespacesWithData(backups.at(-1) ?? {}) : undefined;
  return scopes.flatMap((scope) => {
    const views = backupViewsWithScope(backups, scope);
    const takesTurns = inTurn !== undefined && scope !== 'all';
    const limitMs = maxAgeMs + (takesTurns ? inTurn.length * DAY_MS : 0);
    // A namespace is checked only once a backup of a newer version is older than the limit, because
    // earlier versions did not keep each namespace's last verified backup.
    const hasHadTurn = views.some((backup) => backup.info?.contains && ageOf(backup) > limitMs);
    if (takesTurns && !(hasHadTurn && inTurn.includes(namespaceIn(scope)))) return [];
    const last = views.findLast(isVerified);
    if (!last) return `${scopeText(scope)} has no verified backup`;
    if (ageOf(last) <= limitMs) return [];
    return `the last verified backup of ${scopeText(scope)} is ${humanDuration(ageOf(last))} old`;
  });
}

/** A warning for each volume that has become much smaller, and has not grown again. */
export function smallerVolumeWarnings(
  backups: readonly DescribedBackup[],
  { scopes, all = backups }: AgeLimit,
): string[] {
  const texts = scopes.flatMap((scope) => {
    const last = backupViewsWithScope(backups, scope).findLast(isUsableBackup);
    return (last ? unresolvedBreaks(last, all, scope) : [])
      .filter(({ losses }) => losses.some(isSmaller))
      .map((historyBreak) => `warning: ${historyBreakText(historyBreak, all)}`);
  });
  return [...new Set(texts)];
}
