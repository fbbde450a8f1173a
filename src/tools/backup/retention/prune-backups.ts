// Applies a retention policy to a location, for each application and cluster separately.
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { describeBackups, isUsableBackup } from '../format/backup-description.ts';
import { type BackupInfo, isInFuture, backupScopeOf } from '../format/backup-format.ts';
import { recordedIdentity } from '../format/cluster-id.ts';
import { futureWarnings } from '../format/future-backups.ts';
import { isCutShort } from '../format/partial.ts';
import { backupViewForScope } from '../format/scope-view.ts';
import { parseNonSetSubject, setKeyOf } from '../objects/set-name.ts';
import type { OpenedLocation } from '../storage/open-location.ts';
import { isOfSameSeries } from './plan-removal.ts';
import { isIntact, removeExpiredBackups } from './remove-old.ts';
import { type RetentionPolicy, hasRules } from './retention.ts';
import { scopeFilter } from './scope-filter.ts';

export interface PruneBackupsOptions extends RetentionPolicy {
  /** The location as the user has named it. */
  readonly source?: string;
  readonly set?: string | undefined;
  readonly namespace?: string | undefined;
  readonly dryRun?: boolean | undefined;
}

export async function pruneBackups(
  { place, backup }: OpenedLocation,
  options: PruneBackupsOptions,
  work: OperationContext,
) {
  if (backup !== undefined || !(hasRules(options) || place.engine)) {
    const message = 'prune needs a whole folder or bucket, and at least one --keep option';
    const action = 'for example: `ordinal backup prune SOURCE --keep 7 --dry-run`';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
  }
  const names = selectedNames(await place.list(), options);
  const deleted = new Set<string>();
  const refused = new Set<string>();
  const done: BackupInfo[] = [];
  const described = hasRules(options) ? await describeBackups(place, names) : [];
  const nowMs = systemClock.now();
  for (const warning of futureWarnings(names, nowMs)) work.warn(...warning);
  const good = described.filter(
    (candidate) =>
      !isInFuture(candidate.name, nowMs) &&
      !isCutShort(candidate.info) &&
      isUsableBackup(backupViewForScope(candidate, backupScopeOf(candidate.name))),
  );
  for (const { name, info } of good.toReversed()) {
    if (!info || done.some((own) => isOfSameSeries(info, own, recordedIdentity(own)))) continue;
    // The backup that will be kept is read first, because no backup was just written that is known
    // to be intact.
    if (!(await isIntact(place, { backup: name }, work.signal))) {
      work.warn(`the backup ${name} is damaged, so it does not count`);
      continue;
    }
    done.push(info);
    const retention = {
      name,
      info,
      here: recordedIdentity(info),
      policy: options,
      source: options.source,
    };
    const removal = await removeExpiredBackups(
      place,
      { ...retention, isDryRun: options.dryRun },
      work,
    );
    for (const backupName of removal.deleted) deleted.add(backupName);
    for (const backupName of removal.refused) refused.add(backupName);
  }
  return {
    deleted: [...deleted],
    kept: names.filter((name) => !deleted.has(name)),
    refused: [...refused],
    repositories: options.dryRun ? undefined : await place.engine?.maintain(options.namespace),
  };
}

function selectedNames(all: readonly string[], options: PruneBackupsOptions): string[] {
  const { set, namespace } = options;
  const isListed = scopeFilter(set, namespace);
  // The filter for listings is loose (`sts/db` may match `mongodb/db` too), but a deletion needs an
  // exact match.
  const other = set && parseNonSetSubject(set, '');
  const exact = other
    ? setKeyOf(other).split('/')[1]
    : set?.replace(/^(sts|statefulsets?|oset|ordinalsets?)(\.[^/]+)?\//, '').replace('/', '.');
  const isWanted = (scope: string) =>
    isListed(scope) && (!exact || scope.slice(scope.indexOf('.') + 1) === exact);
  // Without a retention rule, the command only maintains the namespace's repository. Whole-cluster
  // backups use that repository too, so they count as a match.
  const takesClusters = set === undefined && !hasRules(options);
  const names = all.filter(
    (name) => isWanted(backupScopeOf(name)) || (takesClusters && backupScopeOf(name) === 'all'),
  );
  if (names.length === 0) {
    const action = 'see `ordinal backup list SOURCE`';
    throw new OrdinalError(
      'ORD_BACKUP_MISSING',
      `there is no backup${set ? ` of ${set}` : ''} to prune`,
      { action },
    );
  }
  const scopes = [...new Set(names.map(backupScopeOf))];
  if (set === undefined || scopes.length === 1) return names;
  const action = 'name its namespace with -n';
  throw new OrdinalError(
    'ORD_BACKUP_AMBIGUOUS',
    `${set} may mean ${abbreviatedList(scopes, ' or ')}`,
    {
      action,
    },
  );
}
