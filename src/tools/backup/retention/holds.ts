// Evaluates the breaks that backups record: which backups retention has to keep, and when a restore
// has to ask whether the user wants the data from before or after a break. Pure.
import { formatBytes } from '../../../core/api/meta/byte-size.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { isUsableBackup, type DescribedBackup } from '../format/backup-description.ts';
import {
  backupScopeOf,
  namespaceIn,
  type BackupInfo,
  timeOfName,
} from '../format/backup-format.ts';
import { clusterLabels, clusterOriginOf, recordedIdentity } from '../format/cluster-id.ts';
import { backupViewsWithScope, scopesIn, backupViewForScope } from '../format/scope-view.ts';
import type { HistoryBreak, VolumeDataLoss } from '../format/volume-record.ts';
import { candidateLines } from './candidates.ts';
import type { BackupChoiceOptions } from './last-backup.ts';
import { isOnlySmaller, isSmaller } from './volume-loss.ts';

/** The phrases for each cause, in the singular and the plural. */
const CAUSES: Readonly<Record<VolumeDataLoss['cause'], readonly [string, string]>> = {
  replaced: [
    'was replaced by one that no restore has filled',
    'were replaced by ones that no restore has filled',
  ],
  shrunk: ['has lost most of its data', 'have lost most of their data'],
  smaller: [
    'has shrunk to less than a third of its size',
    'have shrunk to less than a third of their size',
  ],
  reinitialized: ['no longer has the same database', 'no longer have the same database'],
  gone: ['no longer exists', 'no longer exist'],
  unknown: ['may have received other data', 'may have received other data'],
};

/** How long users have to notice that a smaller volume has really lost data. */
const SMALLER_HOLD_DAYS = 30;
const DAY_MS = 24 * 3600 * 1000;

/** Whether the hold for smaller volumes has lasted its minimum by the time of `backup`. */
export function hasHeldLongEnough(historyBreak: HistoryBreak, backup: string): boolean {
  const sinceMs = Math.max(timeOfName(historyBreak.before), timeOfName(historyBreak.after));
  return isOnlySmaller(historyBreak) && timeOfName(backup) - sinceMs >= SMALLER_HOLD_DAYS * DAY_MS;
}

export const SMALLER_HOLD_TEXT = `A compaction does that too, so the larger backup is held only until ${SMALLER_HOLD_DAYS} days have passed and half of the size is back`;

export function releaseCommand(backup: string, { group }: HistoryBreak): string {
  const namespace = backupScopeOf(backup) === 'all' ? ` -n ${namespaceIn(group)}` : '';
  return `\`ordinal backup release SOURCE/${backup}${namespace}\``;
}

/** The backups in the location, and the description of the one that records a break. */
interface Recording {
  readonly all: readonly DescribedBackup[];
  readonly info: BackupInfo | undefined;
}

export function isOfOtherCluster({ before }: HistoryBreak, { all, info }: Recording): boolean {
  const earlier = all.find(({ name }) => name === before)?.info;
  return !!info && clusterOriginOf(earlier, recordedIdentity(info)) === 'other';
}

/** Another cluster has had other volumes. Unless this one replaces it, nothing has happened. */
export const isOnlyOfOtherCluster = (historyBreak: HistoryBreak, recording: Recording) =>
  isOfOtherCluster(historyBreak, recording) &&
  historyBreak.losses.every(({ cause }) => cause === 'replaced' || cause === 'gone');

const NOT_KNOWN = 'Ordinal cannot tell whether another cluster had the data of this one';

/** A sentence that says how to get the data back. It recommends no backup of another cluster. */
export function restoreAdvice(historyBreak: HistoryBreak, recording: Recording): string {
  const { before, group, losses } = historyBreak;
  if (isOfOtherCluster(historyBreak, recording)) {
    const labels = clusterLabels(recording.all);
    const candidates = (recording.info?.breaks ?? [])
      .filter((other) => other.group === group && isOfOtherCluster(other, recording))
      .map((other) => `${other.before} of cluster ${labels.get(other.before)}`);
    return `${NOT_KNOWN}; if so, choose among ${abbreviatedList(candidates)}`;
  }
  const part =
    backupScopeOf(before) === 'all'
      ? `the application or namespace/${namespaceIn(group)} from `
      : '';
  const isGone = part !== '' && losses.every(({ cause }) => cause === 'gone');
  return `To get the earlier data back, restore ${part}SOURCE/${before}${isGone ? '' : ' with --in-place'}`;
}

/**
 * True if a user has released the backup for this group of PVCs, so that the group's breaks no
 * longer protect it from retention.
 */
export const isReleasedFor = ({ isReleased, releasedNamespaces }: DescribedBackup, group: string) =>
  isReleased === true || releasedNamespaces?.includes(namespaceIn(group)) === true;

/** For example, `PVC shop/data-web-0 has lost most of its data`. */
export function volumeLossText({ losses }: HistoryBreak): string {
  const sentences = Object.entries(CAUSES).flatMap(([cause, [ofOne, ofSeveral]]) => {
    const claims = losses.filter((loss) => loss.cause === cause).map(({ claim }) => claim);
    if (claims.length === 0) return [];
    return claims.length === 1
      ? `PVC ${claims[0]} ${ofOne}`
      : `PVCs ${abbreviatedList(claims)} ${ofSeveral}`;
  });
  return sentences.join(', and ');
}

/** The backups that retention must keep, each with its breaks. `all` has the oldest first. */
export function heldBackups(all: readonly DescribedBackup[]): Map<string, HistoryBreak[]> {
  // Later backups repeat a break, with its current state.
  const current = new Map<string, readonly [HistoryBreak, DescribedBackup]>();
  for (const backup of all)
    for (const historyBreak of backup.info?.breaks ?? [])
      current.set(`${historyBreak.before} ${historyBreak.group}`, [historyBreak, backup]);
  const held = new Map<string, HistoryBreak[]>();
  for (const [one, recorder] of current.values()) {
    if (hasEnded(one, recorder, all)) continue;
    for (const name of heldFor(one, all)) held.set(name, [...(held.get(name) ?? []), one]);
  }
  return held;
}

/**
 * The hold for smaller volumes has ended if a later backup of those volumes no longer repeats it.
 * `recorder` is the last backup that does.
 */
function hasEnded(
  historyBreak: HistoryBreak,
  recorder: DescribedBackup,
  all: readonly DescribedBackup[],
) {
  if (!isOnlySmaller(historyBreak)) return false;
  const last = all.findLast(
    ({ info }) =>
      clusterOriginOf(info, recordedIdentity(recorder.info!)) === 'own' &&
      info?.volumes?.some(({ group }) => group === historyBreak.group),
  );
  return !!last && last.name > recorder.name && hasHeldLongEnough(historyBreak, last.name);
}

/**
 * Returns the backups that retention keeps because of a break: the last backup before it, and also
 * the last good backup if the last one is partial or has failed verification.
 */
export function heldFor(
  { before, group, scopes }: HistoryBreak,
  all: readonly DescribedBackup[],
): string[] {
  const last = all.find(({ name }) => name === before);
  if (!last || isReleasedFor(last, group)) return [];
  const isOfLine = ({ name, info }: DescribedBackup) =>
    name <= before &&
    backupScopeOf(name) === backupScopeOf(before) &&
    (!last.info || clusterOriginOf(info, recordedIdentity(last.info)) !== 'other');
  const scope =
    scopes.find((candidate) => scopesIn(last).includes(candidate)) ?? backupScopeOf(before);
  if (isUsableBackup(backupViewForScope(last, scope))) return [before];
  const good = backupViewsWithScope(all.filter(isOfLine), scope).findLast(isUsableBackup);
  return good && !isReleasedFor(good, group) ? [good.name, before] : [before];
}

/** The breaks before `backup` that concern the scope, and that nobody has settled or released. */
export function unresolvedBreaks(
  backup: DescribedBackup,
  all: readonly DescribedBackup[],
  scope: string | undefined,
): HistoryBreak[] {
  // A backup written by an earlier version records no breaks, so they are taken from the last
  // backup before it that has volume records.
  const isSource = ({ name, info }: DescribedBackup) =>
    name < backup.name &&
    backupScopeOf(name) === backupScopeOf(backup.name) &&
    !!info?.volumes &&
    clusterOriginOf(backup.info, recordedIdentity(info)) === 'own';
  const { info } = (backup.info?.volumes ? backup : all.findLast(isSource)) ?? {};
  const isWhole = scope === undefined || scope === backupScopeOf(backup.name);
  return (info?.breaks ?? []).filter(
    (historyBreak) =>
      historyBreak.state !== 'settled' &&
      (isWhole || historyBreak.scopes.includes(scope)) &&
      heldFor(historyBreak, all).length > 0,
  );
}

/** Says what happened, and which backup still has the earlier data. */
export function historyBreakText(
  historyBreak: HistoryBreak,
  all: readonly DescribedBackup[],
): string {
  const { info } = all.findLast((backup) => backup.info?.breaks?.includes(historyBreak)) ?? {};
  if (isOnlyOfOtherCluster(historyBreak, { all, info })) {
    const claims = abbreviatedList(historyBreak.losses.map(({ claim }) => claim));
    return `the backup ${historyBreak.before} of another cluster has data of ${claims} that this cluster has not restored`;
  }
  const [good = historyBreak.before] = heldFor(historyBreak, all);
  const other = good === historyBreak.before ? '' : `; the last good backup before it is ${good}`;
  return `${volumeLossText(historyBreak)} since the backup ${historyBreak.before}${sizesText(historyBreak, all)}${other}`;
}

/** The sizes help to tell a compaction from a wipe. */
function sizesText({ losses, after }: HistoryBreak, all: readonly DescribedBackup[]): string {
  const loss = losses.find(isSmaller);
  const records = loss && all.find(({ name }) => name === after)?.info?.volumes;
  const now = records?.find(({ claim }) => claim === loss?.claim)?.measure?.fileBytes;
  const before = loss?.measure.fileBytes;
  return before && now ? ` (files: ${formatBytes(before)}, then ${formatBytes(now)})` : '';
}

/**
 * Returns the warnings for a restore that has selected `backup` automatically. Throws OrdinalError
 * `ORD_BACKUP_BREAK` if every member in `backup` has lost data that an earlier backup contains.
 */
export function checkHistoryBreaks(
  backup: DescribedBackup,
  all: readonly DescribedBackup[],
  { scope, isRehearsal, commandFor, onSmaller }: Omit<BackupChoiceOptions, 'here'>,
): string[] {
  const breaks = unresolvedBreaks(backup, all, scope);
  const total = breaks.filter(({ state }) => state === 'total');
  const smaller = breaks.filter(
    (historyBreak) => !total.includes(historyBreak) && historyBreak.losses.some(isSmaller),
  );
  if (total.length === 0 || isRehearsal) {
    if (smaller.length > 0) onSmaller?.();
    const advice = '; if that was no compaction, add the name of that backup to the source';
    return breaks.map(
      (historyBreak) =>
        historyBreakText(historyBreak, all) + (smaller.includes(historyBreak) ? advice : ''),
    );
  }
  const earlier = [
    ...new Set(total.map((historyBreak) => heldFor(historyBreak, all)[0] ?? historyBreak.before)),
  ];
  if (total.some((historyBreak) => isOfOtherCluster(historyBreak, { all, info: backup.info }))) {
    const here = recordedIdentity(backup.info!);
    const lines = candidateLines([...earlier, backup.name], { all, here, commandFor });
    const losses = [...new Set(total.map(volumeLossText))].join('; ');
    const message = `the last backup, ${backup.name}, does not continue the data in the backups of other clusters: ${losses}. ${NOT_KNOWN}. These are the candidates:${lines}`;
    throw new OrdinalError('ORD_BACKUP_BREAK', message, { action: 'choose one of them' });
  }
  const message = `the last backup, ${backup.name}, does not continue the earlier data: ${[...total, ...smaller].map((historyBreak) => historyBreakText(historyBreak, all)).join('; ')}`;
  const action = `add ${abbreviatedList(
    earlier.map((name) => `/${name}`),
    ' or ',
  )} to the source for the earlier data, or /${backup.name} for the new data`;
  throw new OrdinalError('ORD_BACKUP_BREAK', message, { action });
}
