// Which backups of one set a retention policy keeps. Pure.
import {
  failedVerificationOf,
  isReplacedDataOfCopy,
  isUsableBackup,
  type DescribedBackup,
} from '../format/backup-description.ts';
import {
  timeOfName,
  type ClusterIdentity,
  backupScopeOf,
  CLOCK_SKEW_MS_MAX,
} from '../format/backup-format.ts';
import { clusterOriginOf } from '../format/cluster-id.ts';
import { isClaimIncomplete, mayLackClaimData } from '../format/left-out.ts';
import { scopesIn, backupViewForScope } from '../format/scope-view.ts';
import { unresolvedBreaks } from './holds.ts';

/** A backup stays if any rule keeps it. Without a rule, all stay. Periods are in UTC. */
export interface RetentionPolicy {
  /** The number of most recent backups to keep for each set and cluster. */
  readonly keep?: number | undefined;
  /** All backups that are at most this much older than the second newest, in milliseconds. */
  readonly keepWithin?: number | undefined;
  /**
   * Keeps the last good backup of each day, for this many of the most recent days that have one.
   */
  readonly keepDaily?: number | undefined;
  /** Like `keepDaily`, for weeks, which begin on Monday. */
  readonly keepWeekly?: number | undefined;
  readonly keepMonthly?: number | undefined;
}

const DAY_MS = 24 * 3600 * 1000;
/** 1 January 1970 was a Thursday. */
const DAYS_SINCE_MONDAY = 3;

const PERIODS = {
  keepDaily: (ms: number) => Math.floor(ms / DAY_MS),
  keepWeekly: (ms: number) => Math.floor((ms / DAY_MS + DAYS_SINCE_MONDAY) / 7),
  keepMonthly: (ms: number) => new Date(ms).getUTCFullYear() * 12 + new Date(ms).getUTCMonth(),
};

export const hasRules = ({
  keep,
  keepWithin,
  keepDaily,
  keepWeekly,
  keepMonthly,
}: RetentionPolicy) => (keep ?? keepWithin ?? keepDaily ?? keepWeekly ?? keepMonthly) !== undefined;

/**
 * `backups` has the oldest first. The newest always stays.
 *
 * For example, take nightly backups of 1 to 6 March and `keep: 2`. The database is corrupted on the
 * 4th, after its backup, so those of the 5th and the 6th fail their verification. The two newest
 * alone would leave nothing that can be restored. The two newest that have not failed therefore
 * stay too: the 3rd and the 4th. Only the 1st and the 2nd expire.
 */
export function expiredBackups(
  backups: readonly DescribedBackup[],
  policy: RetentionPolicy,
): DescribedBackup[] {
  const newestFirst = backups.toReversed();
  const count = policy.keep ?? 1;
  // Backups that have failed their verification must not push out those that work.
  const working = newestFirst.filter((backup) => !failedVerificationOf(backup));
  const kept = new Set([...newestFirst.slice(0, count), ...working.slice(0, count)]);
  const sinceMs = keptSinceMs(backups, policy);
  for (const backup of backups) if (timeOfName(backup.name) >= sinceMs) kept.add(backup);
  // The periodic rules also apply to partial backups. Otherwise one volume that keeps failing would
  // leave all other data without a history.
  for (const candidates of [newestFirst.filter(isUsableBackup), working.filter(({ info }) => info)])
    for (const backup of lastOfPeriods(candidates, policy)) kept.add(backup);
  return backups.filter((backup) => !kept.has(backup));
}

/**
 * When the period of `keepWithin` begins. It is measured from the second-newest backup, because one
 * backup with a clock that is ahead would otherwise delete all others. The newest counts instead if
 * the two are too close for a wrong clock.
 *
 * For example, take nightly backups of 1 to 5 March and a period of 2 days. On the 6th, the clock
 * is a year ahead. Measured from that backup, all five others would expire. Measured from the 5th,
 * the period begins on the 3rd, and only the 1st and the 2nd expire.
 */
function keptSinceMs(backups: readonly DescribedBackup[], { keepWithin }: RetentionPolicy): number {
  if (keepWithin === undefined) return Infinity;
  const timeAt = (index: number) => timeOfName(backups.at(index)?.name ?? '');
  return timeAt(timeAt(-1) - timeAt(-2) <= CLOCK_SKEW_MS_MAX ? -1 : -2) - keepWithin;
}

function lastOfPeriods(newestFirst: readonly DescribedBackup[], policy: RetentionPolicy) {
  return Object.entries(PERIODS).flatMap(([rule, periodOf]) => {
    const last = new Map<number, DescribedBackup>();
    for (const backup of newestFirst) {
      const period = periodOf(timeOfName(backup.name));
      if (!last.has(period)) last.set(period, backup);
    }
    return [...last.values()].slice(0, policy[rule as keyof typeof PERIODS] ?? 0);
  });
}

/**
 * For each PVC that the newest backup may lack, finds the last backup with any of its data and the
 * last backup with all of it.
 */
export function lastBackupsWithData(
  backups: readonly DescribedBackup[],
): Map<DescribedBackup, string> {
  const newest = backups.at(-1)?.info;
  const claims = new Set(
    backups.flatMap(({ info }) => info?.volumes ?? []).map(({ claim }) => claim),
  );
  const lastCopies = new Map<DescribedBackup, string>();
  for (const claim of [...claims].filter(
    (candidate) => newest && mayLackClaimData(newest, candidate),
  )) {
    const withData = backups.filter(({ info }) =>
      info?.volumes?.some((volume) => volume.claim === claim && volume.measure),
    );
    for (const last of [
      withData.at(-1),
      withData.findLast(({ info }) => !isClaimIncomplete(info!, claim)),
    ])
      if (last) lastCopies.set(last, claim);
  }
  return lastCopies;
}

/** How many days replaced data is kept. A mistaken restore may go unnoticed for a week. */
export const REPLACED_DATA_RETENTION_DAYS = 7;

interface Moment {
  /** The name of a backup that is known to be intact. */
  readonly newest: string;
  readonly here: ClusterIdentity;
  readonly policy: RetentionPolicy;
  readonly nowMs: number;
}

/**
 * Returns the backups of replaced data that may be deleted, because they are old enough and a good
 * backup has followed them.
 */
export function expiredReplacedData(
  all: readonly DescribedBackup[],
  { newest, here, policy, nowMs }: Moment,
): DescribedBackup[] {
  const later = all.find(({ name }) => name === newest);
  if (!later) return [];
  const scopeFor = (name: string) => {
    // The replaced data of a single PVC is followed by a backup of what uses that PVC.
    const claim = backupScopeOf(name).replace(/^([^.]+)\.pvc\./, '$1/');
    const record = later.info?.volumes?.find((volume) => volume.claim === claim);
    return record?.scopes.find((scope) => scopesIn(later).includes(scope)) ?? backupScopeOf(name);
  };
  const isFollowed = (scope: string) =>
    scopesIn(later).includes(scope) &&
    isUsableBackup(backupViewForScope(later, scope)) &&
    unresolvedBreaks(later, all, scope).length === 0;
  const untilNewest = all.filter(
    (backup) => backup.name <= newest && !isReplacedDataOfCopy(backup),
  );
  const beforeMs = Math.min(
    nowMs - REPLACED_DATA_RETENTION_DAYS * DAY_MS,
    keptSinceMs(untilNewest, policy),
  );
  return all.filter(
    ({ name, info }) =>
      info?.previous?.isKept === false &&
      clusterOriginOf(info, here) === 'own' &&
      isFollowed(scopeFor(name)) &&
      name < newest &&
      timeOfName(name) < beforeMs,
  );
}

/**
 * Returns the replaced data that a successful refresh deletes, because a copy may never be backed
 * up. `earlier` is what other runs have stored for that copy.
 */
export const expiredDataOfCopy = (earlier: readonly DescribedBackup[], nowMs: number) =>
  earlier.filter(
    (backup) =>
      isReplacedDataOfCopy(backup) &&
      backup.info?.previous?.isKept === false &&
      timeOfName(backup.name) < nowMs - REPLACED_DATA_RETENTION_DAYS * DAY_MS,
  );
