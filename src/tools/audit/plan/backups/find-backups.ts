// Asks all backup tools about a volume, and decides which of their copies count.
import { humanDuration } from '../../../../core/api/meta/duration.ts';
import { changesFilesInPlace } from '../../../catalog/plan/contents.ts';
import { hasFilesOnOtherClaim } from '../companions.ts';
import { databaseOn } from '../content.ts';
import { isAnyUnread, type Inventory } from '../inventory.ts';
import { permittedAgeMs } from '../max-age.ts';
import { dataSinceMsOf, type Volume } from '../volume.ts';
import { cloudNativePg } from './cloudnative-pg.ts';
import { otherCronJobs } from './cron-jobs.ts';
import { k8up } from './k8up.ts';
import { longhorn } from './longhorn.ts';
import { eck } from './operators/eck.ts';
import { mariaDb } from './operators/mariadb.ts';
import { percona } from './operators/percona.ts';
import { crunchy } from './operators/pgbackrest.ts';
import { zalando } from './operators/zalando.ts';
import { ordinalSchedules } from './ordinal/schedules.ts';
import { selfHostedStorageFinder } from './own-storage.ts';
import { volumeSnapshots } from './snapshots.ts';
import type { BackupCopy, DoubtfulBackup } from './source.ts';
import { velero } from './velero/velero.ts';
import { volsync } from './volsync.ts';

export const BACKUP_SOURCES = [
  ordinalSchedules,
  velero,
  volsync,
  k8up,
  longhorn,
  cloudNativePg,
  percona,
  crunchy,
  zalando,
  mariaDb,
  eck,
  volumeSnapshots,
  otherCronJobs,
];

const CLOCK_SKEW_MS = 10 * 60_000;

export interface AcceptedCopy extends BackupCopy {
  readonly by: string;
  /** The maximum age of the copy. */
  readonly limitMs: number;
  readonly isRecent: boolean;
}

export interface VolumeBackups {
  readonly last: AcceptedCopy | undefined;
  /** All copies that count as backups. */
  readonly copies: readonly AcceptedCopy[];
  /** Sentences that explain why an apparent backup does not count. */
  readonly doubts: readonly string[];
  /** Present if one of the doubtful copies may be a backup. */
  readonly proof: DoubtfulBackup['proof'];
  /** Repair advice for the backups that are known to be unusable. */
  readonly repairs: readonly string[];
  readonly untried: DoubtfulBackup['untried'];
  readonly isSplit: boolean;
  /** The volume holds only backups. */
  readonly isTarget: boolean;
}

export interface SearchedTools {
  readonly searched: readonly string[];
  readonly notInstalled: readonly string[];
  readonly unreadable: readonly string[];
}

/**
 * Lists which backup tools were searched, unreadable or not installed. A tool whose objects are
 * read on demand is listed only if they were read, because it covers only its own volumes.
 */
export function searchedToolsOf(inventory: Inventory): SearchedTools {
  const isServed = (resource: string) => inventory.objects.has(resource);
  const states = BACKUP_SOURCES.map((source) => {
    const { name, resources } = source;
    if (resources.length === 0) {
      return { name, state: source.furtherResources?.(inventory).some(isServed) && 'searched' };
    }
    if (isAnyUnread(inventory, resources)) return { name, state: 'unreadable' };
    return { name, state: resources.some(isServed) ? 'searched' : 'notInstalled' };
  });
  const names = (wanted: keyof SearchedTools) =>
    states.filter(({ state }) => state === wanted).map(({ name }) => name);
  return {
    searched: names('searched'),
    notInstalled: names('notInstalled'),
    unreadable: names('unreadable'),
  };
}

interface Criteria {
  readonly nowMs: number;
  /** The maximum age of a backup. If absent, it is derived from each backup's schedule. */
  readonly maxAgeMs?: number | undefined;
}

export function backupFinder(
  inventory: Inventory,
  volumes: readonly Volume[],
  { nowMs, maxAgeMs }: Criteria,
): (volume: Volume) => VolumeBackups {
  const indexes = BACKUP_SOURCES.map((source) => ({
    by: source.name,
    find: source.index(inventory, { nowMs, volumes }),
  }));
  const doubtOf = copyChecker(inventory, nowMs);
  return (volume) => {
    const copies: AcceptedCopy[] = [];
    const doubts: DoubtfulBackup[] = [];
    let isTarget = false;
    for (const { by, find } of indexes) {
      for (const trace of find(volume)) {
        if ('isTarget' in trace) isTarget = true;
        else if ('doubt' in trace) doubts.push(trace);
        else {
          const limitMs = permittedAgeMs(trace.intervalMs, maxAgeMs);
          const copy = { ...trace, by, limitMs, isRecent: nowMs - trace.atMs <= limitMs };
          const doubt = doubtOf(copy, volume);
          if (doubt) doubts.push(doubt);
          else copies.push(copy);
        }
      }
    }
    return {
      last: copies.toSorted((left, right) => right.atMs - left.atMs)[0],
      copies,
      doubts: sentencesOf(doubts),
      proof: (['unread', 'absent'] as const).find((one) =>
        doubts.some(({ proof }) => proof === one),
      ),
      repairs: [...new Set(doubts.flatMap(({ repair }) => repair ?? []))],
      untried: doubts.find(({ untried }) => untried)?.untried,
      isSplit: doubts.some(({ isSplit }) => isSplit),
      isTarget,
    };
  };
}

/** Removes duplicates. A copy is reported as too old only if there is no recent one of its kind. */
function sentencesOf(doubts: readonly DoubtfulBackup[]): string[] {
  const all = new Set(doubts.map(({ doubt }) => doubt));
  const told = doubts.filter(({ ifRecent }) => ifRecent === undefined || !all.has(ifRecent));
  return [...new Set(told.map(({ doubt }) => doubt))];
}

/** Returns why a copy does not count. */
function copyChecker(inventory: Inventory, nowMs: number) {
  const ownHostOf = selfHostedStorageFinder(inventory);
  return (copy: AcceptedCopy, volume: Volume): DoubtfulBackup | undefined => {
    const { by, atMs, startMs = atMs, addresses = [] } = copy;
    if (atMs > nowMs + CLOCK_SKEW_MS) {
      return { doubt: `A backup by ${by} is dated in the future, so a clock is wrong.` };
    }
    if (startMs < (copy.dataSinceMs ?? dataSinceMsOf(volume))) {
      return { doubt: `A backup by ${by} is older than this volume.` };
    }
    const host = ownHostOf(addresses, volume);
    if (host !== undefined) {
      return {
        doubt: `Its backup by ${by} is stored in ${host}, which keeps its data on this same volume. Both are lost together.`,
        repair:
          'Back this volume up to a storage outside the cluster, or replicate its buckets there.',
      };
    }
    const unconfirmed = copy.unconfirmed ?? inconsistency(copy, volume);
    if (unconfirmed === undefined) return undefined;
    return copy.isRecent
      ? { doubt: unconfirmed, proof: 'absent', isSplit: !copy.unconfirmed && !copy.isOfLiveFiles }
      : {
          doubt: `${unconfirmed} It is also older than the limit of ${humanDuration(copy.limitMs)}.`,
          ifRecent: unconfirmed,
        };
  };
}

function inconsistency(copy: AcceptedCopy, volume: Volume): string | undefined {
  const { by, isOfLiveFiles, isSeparateSnapshot } = copy;
  const isAtRisk = isOfLiveFiles
    ? volume.pods.length > 0
    : isSeparateSnapshot && hasFilesOnOtherClaim(volume);
  const database = isAtRisk ? databaseOn(volume) : undefined;
  if (!database || !changesFilesInPlace(database)) return undefined;
  return isOfLiveFiles
    ? `${by} copies the files one by one while ${database.name} writes them, so the database may not start from that copy.`
    : `${database.name} keeps the files of one member, such as its data and its log, on several PVCs. The backup by ${by} has separate snapshots of them, from different moments, so the database may not start from it.`;
}
