// Finds the breaks that a new backup records: where its volumes do not continue those of earlier
// backups. They are found now, and repeated in each later backup, because retention deletes the
// backups between them. Pure.
import type { DescribedBackup } from '../format/backup-description.ts';
import { backupScopeOf, timeOfName, type BackupInfo } from '../format/backup-format.ts';
import { groupByCluster, clusterOriginOf, recordedIdentity } from '../format/cluster-id.ts';
import { mayLackClaimData } from '../format/left-out.ts';
import { isPartial } from '../format/partial.ts';
import type {
  HistoryBreak,
  VolumeDataLoss,
  VolumeMeasure,
  VolumeRecord,
} from '../format/volume-record.ts';
import { isReleasedFor, hasHeldLongEnough, isOnlyOfOtherCluster } from './holds.ts';
import {
  sharesVolumeId,
  hasData,
  hasShrunk,
  isRestoredSince,
  lossOfContents,
  lossSinceLegacyBackup,
  hasRegainedSize,
  isOnlySmaller,
  isSmaller,
} from './volume-loss.ts';

export interface BackupHistoryInput {
  readonly name: string;
  /** The description of the new backup, with its volumes. */
  readonly info: BackupInfo;
  /** When each of the new backup's PVCs was created, by `namespace/name`. */
  readonly createdMs: ReadonlyMap<string, number>;
  /** The backups in the location, the oldest first. */
  readonly earlier: readonly DescribedBackup[];
  /**
   * For the backups whose descriptions list no volumes: the volume sizes derived from their files,
   * by backup and PVC.
   */
  readonly unrecorded: ReadonlyMap<string, ReadonlyMap<string, VolumeMeasure>>;
}

interface Recorded {
  readonly name: string;
  readonly info: BackupInfo;
}

export function findHistoryBreaks(history: BackupHistoryInput): HistoryBreak[] {
  const { name, info, earlier } = history;
  const recorded = comparable(history).filter((backup) => backup.info.volumes);
  const ofScope = recorded.filter((backup) => backupScopeOf(backup.name) === backupScopeOf(name));
  const present = groupsOf(info);
  const groups = new Set([
    ...present.keys(),
    ...ofScope.flatMap((backup) => [...groupsOf(backup.info).keys()]),
    ...ofScope.flatMap((backup) => backup.info.breaks ?? []).map(({ group }) => group),
  ]);
  return [...groups].flatMap((group) => {
    const canHold = new Set(
      earlier.filter((backup) => !isReleasedFor(backup, group)).map((backup) => backup.name),
    );
    const withGroup = present.has(group)
      ? recorded.filter((backup) => groupsOf(backup.info).has(group))
      : [];
    const baselines = [
      ...new Set([withGroup, ofScope].flatMap((some) => baselinesAmong(some, group, info))),
    ];
    const inherited = baselines
      .flatMap((baseline) => inheritedFrom(baseline, group, history))
      .filter((one) => canHold.has(one.before) && !turnsOutNeighbour(one, recorded, history));
    const found = [
      ...baselines.flatMap((baseline) => compare(baseline, { group, inherited }, history)),
      ...sinceRestore(group, baselines, history),
      ...withUnrecorded(group, history),
    ].filter(({ before }) => canHold.has(before));
    // The backup before this one must be late enough too, so that one wrong clock ends no hold.
    const hasEnded = (historyBreak: HistoryBreak) =>
      historyBreak.state === 'settled' &&
      [name, baselines[0]?.name ?? ''].every((backup) => hasHeldLongEnough(historyBreak, backup));
    return merged(inherited, found).filter((historyBreak) => !hasEnded(historyBreak));
  });
}

/**
 * Returns the backups whose descriptions list no volumes, unless a later backup has already been
 * compared with them.
 */
export function unrecordedBackups(
  history: Pick<BackupHistoryInput, 'name' | 'info' | 'earlier'>,
): string[] {
  const all = comparable(history);
  const isSuperseded = ({ name }: Recorded) =>
    all.some(
      (later) =>
        later.name > name &&
        later.info.volumes &&
        !isPartial(later.info) &&
        !later.info.excluded &&
        backupScopeOf(later.name) === backupScopeOf(history.name) &&
        clusterOriginOf(later.info, recordedIdentity(history.info)) === 'own',
    );
  return all
    .filter((backup) => !backup.info.volumes && !isSuperseded(backup))
    .map(({ name }) => name);
}

/**
 * The earlier backups that the new one can be compared with. Replaced data is excluded, and so are
 * the other clusters of a divided set, which have different members.
 */
function comparable({
  info: own,
  earlier,
}: Pick<BackupHistoryInput, 'info' | 'earlier'>): Recorded[] {
  const part = own.divided?.[0]?.cluster;
  return earlier.flatMap(({ name, info }) => {
    const isOtherPart = part !== undefined && (info?.divided?.[0]?.cluster ?? part) !== part;
    return info && !info.previous && !isOtherPart ? { name, info } : [];
  });
}

/**
 * Returns the backups to compare a group of PVCs with, the newest first. If this cluster has no
 * backups yet, it may have been rebuilt, so those of each other cluster are used.
 */
function baselinesAmong(backups: readonly Recorded[], group: string, own: BackupInfo): Recorded[] {
  const originOfOne = ({ info }: Recorded) => clusterOriginOf(info, recordedIdentity(own));
  const certain = backups.filter((backup) => originOfOne(backup) === 'own');
  const line = backups.filter((backup) => originOfOne(backup) !== 'other');
  const chosen =
    certain.length > 0
      ? lastOfLine({ line, certain }, group)
      : [backups, ...groupByCluster(backups)].flatMap((all) =>
          lastOfLine({ line: all, certain: all }, group),
        );
  return backups.filter((backup) => chosen.includes(backup)).toReversed();
}

/** The last backup that is certainly of the line, and earlier ones for PVCs that it may lack. */
function lastOfLine(
  { line, certain }: Record<'line' | 'certain', readonly Recorded[]>,
  group: string,
): Recorded[] {
  const chosen = new Set<Recorded | undefined>(line.slice(line.indexOf(certain.at(-1)!)));
  const claims = new Set(
    line.flatMap(({ info }) => recordsOf(info, group)).map(({ claim }) => claim),
  );
  for (const claim of claims) {
    const complete = certain.findLast(({ info }) => !mayLackClaimData(info, claim));
    const later = complete ? line.slice(line.indexOf(complete) + 1) : line;
    const hasSomeData = ({ info }: Recorded) =>
      recordsOf(info, group).some((record) => record.claim === claim && record.measure);
    chosen.add(complete).add(later.findLast(hasSomeData));
  }
  return line.filter((backup) => chosen.has(backup));
}

const groupCache = new WeakMap<BackupInfo, Map<string, VolumeRecord[]>>();

function groupsOf(info: BackupInfo): ReadonlyMap<string, readonly VolumeRecord[]> {
  let groups = groupCache.get(info);
  if (groups) return groups;
  groupCache.set(info, (groups = new Map<string, VolumeRecord[]>()));
  for (const record of info.volumes ?? [])
    groups.set(record.group, [...(groups.get(record.group) ?? []), record]);
  return groups;
}

const recordsOf = (info: BackupInfo | undefined, group: string) =>
  (info && groupsOf(info).get(group)) ?? [];

const infoOf = (name: string | undefined, { earlier }: BackupHistoryInput) =>
  earlier.find((backup) => backup.name === name)?.info;

/** The PVC that has the same volume or has received its data, or else the one of the same name. */
function successorOf(old: VolumeRecord, { volumes = [] }: BackupInfo): VolumeRecord | undefined {
  return (
    volumes.find((now) => sharesVolumeId(now, old)) ??
    volumes.find((now) => now.claim === old.claim)
  );
}

/**
 * Carries over the group's breaks from the baseline. A break becomes settled once a user has
 * restored the volumes, or once the earlier data is back. A smaller volume has to grow again,
 * because a restore may have written the smaller data.
 */
function inheritedFrom(
  baseline: Recorded,
  group: string,
  history: BackupHistoryInput,
): HistoryBreak[] {
  const breaks = (baseline.info.breaks ?? []).filter(
    (historyBreak) => historyBreak.group === group,
  );
  const records = recordsOf(history.info, group);
  const last = recordsOf(baseline.info, group);
  return breaks.map((historyBreak) => {
    const earlier = recordsOf(infoOf(historyBreak.before, history), group);
    const isBack = ({ claim, cause, measure }: VolumeDataLoss) => {
      const isNamed = (record: VolumeRecord) => record.claim === claim;
      const now = records.find(isNamed);
      const old = earlier.find(isNamed);
      if (!now?.measure) return false;
      if (cause === 'smaller') return hasRegainedSize(measure, now.measure);
      if (isRestoredSince(now, last.find(isNamed) ?? old)) return true;
      return !!old && sharesVolumeId(now, old) && !lossOfContents(old.measure, now.measure);
    };
    // Members that compact at different times need not all be large in the same backup.
    const losses = historyBreak.losses.filter((loss) => !(isSmaller(loss) && isBack(loss)));
    const isSettled = historyBreak.state === 'total' ? losses.some(isBack) : losses.every(isBack);
    return isSettled ? { ...historyBreak, state: 'settled' } : { ...historyBreak, losses };
  });
}

function compare(
  baseline: Recorded,
  { group, inherited }: { group: string; inherited: readonly HistoryBreak[] },
  history: BackupHistoryInput,
): HistoryBreak[] {
  const { name, info } = history;
  const olds = recordsOf(baseline.info, group);
  const pairs = olds.flatMap((old) => {
    const now = successorOf(old, info);
    return now ? { old, now, loss: lossOf(old, now, history) } : [];
  });
  if (isOfNeighbour(baseline, pairs, history)) return [];
  const found = { before: baseline.name, after: name, group };
  if (pairs.length === 0) return breakOfDeletedGroup(found, baseline, info);
  const losses = pairs.flatMap(({ loss }) => loss ?? []);
  if (losses.length === 0) return [];
  // A member that lost its data earlier counts as a survivor again once it has caught up with the
  // others.
  const isStillLost = ({ claim, measure }: VolumeRecord) =>
    inherited
      .flatMap((historyBreak) => (historyBreak.state === 'settled' ? [] : historyBreak.losses))
      .filter((loss) => !isSmaller(loss))
      .some((loss) => loss.claim === claim && !!measure && hasShrunk(loss.measure, measure));
  const running = pairs.filter(({ old, now }) => !old.isIdle && !now.isIdle);
  const hasSurvivor = (running.length > 0 ? running : pairs).some(
    ({ old, now, loss }) =>
      (!loss || isSmaller(loss)) &&
      !isStillLost(now) &&
      (!old.measure || hasData(old.measure) || !!now.restore),
  );
  const scopes = [...new Set(pairs.flatMap(({ old, now }) => [...old.scopes, ...now.scopes]))];
  const state = hasSurvivor || losses.every(isSmaller) ? 'partial' : 'total';
  return [{ ...found, scopes, losses, state }];
}

function lossOf(
  old: VolumeRecord,
  now: VolumeRecord,
  history: BackupHistoryInput,
): VolumeDataLoss | undefined {
  const { claim, measure } = old;
  if (!measure || !hasData(measure)) return undefined;
  if (isRestoredSince(now, old)) {
    const loss = lossSinceRestore(now, history);
    if (!loss || isSmaller(loss)) return undefined;
  }
  const cause = sharesVolumeId(now, old) ? lossOfContents(measure, now.measure) : 'replaced';
  return cause && { claim, cause, measure };
}

/**
 * Compares a restored volume with the backup that it was restored from, because its data may have
 * been lost again since.
 */
function lossSinceRestore(
  now: VolumeRecord,
  history: BackupHistoryInput,
): VolumeDataLoss | undefined {
  const source = recordsOf(infoOf(now.restore?.backup, history), now.group);
  const measure = source.find(({ claim }) => claim === now.claim)?.measure;
  const cause = lossOfContents(measure, now.measure);
  return cause && measure && { claim: now.claim, cause, measure };
}

function sinceRestore(
  group: string,
  baselines: readonly Recorded[],
  history: BackupHistoryInput,
): HistoryBreak[] {
  const records = recordsOf(history.info, group);
  const last = recordsOf(baselines[0]?.info, group);
  const lost = records.flatMap((now) => {
    const old = last.find(({ claim }) => claim === now.claim);
    const loss = isRestoredSince(now, old) ? lossSinceRestore(now, history) : undefined;
    return loss && now.restore ? { loss, before: now.restore.backup, scopes: now.scopes } : [];
  });
  const certain = lost.filter(({ loss }) => !isSmaller(loss));
  const state = certain.length === records.length ? 'total' : 'partial';
  return [...new Map(lost.map((entry) => [entry.before, entry])).values()].map(
    ({ before, scopes }) => {
      const losses = lost.filter((entry) => entry.before === before).map(({ loss }) => loss);
      return { before, after: history.name, group, scopes, losses, state };
    },
  );
}

/**
 * True if the baseline is from another cluster that runs alongside this one. If our PVCs already
 * existed when that cluster took its backup, they are not replacements for its PVCs.
 */
function isOfNeighbour(
  { name, info }: Recorded,
  pairs: readonly { old: VolumeRecord; now: VolumeRecord }[],
  history: BackupHistoryInput,
): boolean {
  if (clusterOriginOf(info, recordedIdentity(history.info)) !== 'other') return false;
  if (pairs.some(({ old, now }) => sharesVolumeId(now, old))) return false;
  const ofGroup = pairs.map(({ now }) => history.createdMs.get(now.claim) ?? Infinity);
  const times = pairs.length > 0 ? ofGroup : [...history.createdMs.values()];
  return times.some((createdMs) => existedAt(createdMs, name));
}

/** The other cluster has backed up its volumes since the break, so this one has not replaced it. */
function turnsOutNeighbour(
  historyBreak: HistoryBreak,
  backups: readonly Recorded[],
  history: BackupHistoryInput,
): boolean {
  const { before, after, group } = historyBreak;
  const theirs = infoOf(before, history);
  if (!theirs || !isOnlyOfOtherCluster(historyBreak, { all: history.earlier, info: history.info }))
    return false;
  const hasSameVolumes = (info: BackupInfo) =>
    recordsOf(theirs, group).every((old) => info.volumes?.some((now) => sharesVolumeId(now, old)));
  return backups.some(
    ({ name, info }) =>
      name > after &&
      clusterOriginOf(info, recordedIdentity(theirs)) === 'own' &&
      hasSameVolumes(info),
  );
}

/**
 * Whether an object certainly existed when the backup began. Creation timestamps have whole
 * seconds, so a timestamp in the same second as the backup is inconclusive.
 */
const existedAt = (createdMs: number, backup: string) => createdMs + 1000 <= timeOfName(backup);

/**
 * Returns the break for a group of which no PVC is left. The break is total if the group's workload
 * now has a new PVC under another name.
 */
function breakOfDeletedGroup(
  found: Pick<HistoryBreak, 'before' | 'after' | 'group'>,
  baseline: Recorded,
  info: BackupInfo,
): HistoryBreak[] {
  const olds = recordsOf(baseline.info, found.group);
  const losses = olds.flatMap(({ claim, measure }): VolumeDataLoss[] =>
    measure && hasData(measure) ? [{ claim, cause: 'gone', measure }] : [],
  );
  if (losses.length === 0 || olds.some(({ claim }) => mayLackClaimData(info, claim))) return [];
  const scopes = olds[0]?.scopes ?? [];
  const workloads = scopes.filter((scope) => !/^[^.]+\.(namespace|release)\./.test(scope));
  const isSubstitute = (now: VolumeRecord) =>
    !now.restore &&
    now.scopes.some((scope) => workloads.includes(scope)) &&
    !baseline.info.volumes?.some((old) => sharesVolumeId(now, old) || old.group === now.group);
  return [
    { ...found, scopes, losses, state: info.volumes?.some(isSubstitute) ? 'total' : 'partial' },
  ];
}

/**
 * Finds breaks against older backups that have no volume records. Such a backup is known to have
 * the same data only if the PVC was created before it.
 */
function withUnrecorded(group: string, history: BackupHistoryInput): HistoryBreak[] {
  const records = recordsOf(history.info, group);
  const breaks = [...history.unrecorded].flatMap(([before, measures]): HistoryBreak[] => {
    const isOwn =
      clusterOriginOf(infoOf(before, history), recordedIdentity(history.info)) !== 'other';
    const compared = records.filter(({ claim }) => measures.has(claim));
    const losses = compared.flatMap((now): VolumeDataLoss[] => {
      const { claim, restore } = now;
      const measure = measures.get(now.claim)!;
      const isSame = existedAt(history.createdMs.get(claim) ?? Infinity, before);
      const change = lossSinceLegacyBackup(before, measure, now.measure);
      if (restore?.backup === before || (isSame && !restore)) {
        return change && (isOwn || !isSame) ? [{ claim, cause: change, measure }] : [];
      }
      if (isSame && !change) return [];
      return [{ claim, cause: restore || now.isMigrated ? 'unknown' : 'replaced', measure }];
    });
    if (losses.length === 0) return [];
    const isTotal =
      losses.length === compared.length &&
      losses.every((loss) => loss.cause !== 'unknown' && !isSmaller(loss));
    const scopes = records[0]?.scopes ?? [];
    return [
      { before, after: history.name, group, scopes, losses, state: isTotal ? 'total' : 'partial' },
    ];
  });
  // Only the last total break stays total, so that a restore asks the user about that one alone.
  const last = breaks.findLast(({ state }) => state === 'total');
  return breaks.map((historyBreak) =>
    historyBreak === last ? historyBreak : { ...historyBreak, state: 'partial' },
  );
}

/**
 * Merges inherited and new breaks into one break for each earlier backup. If a new break is total,
 * because the last member has lost its data, earlier partial breaks become total too.
 */
function merged(
  inherited: readonly HistoryBreak[],
  found: readonly HistoryBreak[],
): HistoryBreak[] {
  const isTotal = found.some(({ state }) => state === 'total');
  const breaks = new Map<string, HistoryBreak>();
  for (const historyBreak of inherited) {
    const state =
      isTotal && historyBreak.state === 'partial' && !isOnlySmaller(historyBreak)
        ? 'total'
        : historyBreak.state;
    if (!breaks.has(historyBreak.before))
      breaks.set(historyBreak.before, { ...historyBreak, state });
  }
  for (const historyBreak of found)
    breaks.set(historyBreak.before, updated(breaks.get(historyBreak.before), historyBreak));
  return [...breaks.values()].toSorted((one, other) => (one.before < other.before ? -1 : 1));
}

/** Combines two breaks after the same backup. A hold that has no end never gets one. */
function updated(known: HistoryBreak | undefined, found: HistoryBreak): HistoryBreak {
  if (!known || (isOnlySmaller(known) && !isOnlySmaller(found))) return found;
  if (known.state === 'total' || known.state === found.state) return known;
  const lasting = isOnlySmaller(found) ? known.losses.filter((loss) => !isSmaller(loss)) : [];
  return { ...found, losses: [...lasting, ...found.losses] };
}
