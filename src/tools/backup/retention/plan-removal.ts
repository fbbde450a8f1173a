// Decides which backups retention deletes. Each namespace of a cluster is judged by itself, and a
// backup stays as long as one of them needs it.
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import {
  type DescribedBackup,
  isReplacedDataOfCopy,
  isVerified,
  isUsableBackup,
} from '../format/backup-description.ts';
import {
  type ClusterIdentity,
  isInFuture,
  namespaceIn,
  namespaceScope,
  backupScopeOf,
  type BackupInfo,
} from '../format/backup-format.ts';
import { clusterOriginOf } from '../format/cluster-id.ts';
import { inOrderOfTime } from '../format/future-backups.ts';
import { isCutShort } from '../format/partial.ts';
import { scopesIn, namespacesIn, scopeText, backupViewForScope } from '../format/scope-view.ts';
import type { HistoryBreak } from '../format/volume-record.ts';
import { volumeLossText, releaseCommand, heldBackups, SMALLER_HOLD_TEXT } from './holds.ts';
import { lastBackupsWhenReady } from './last-ready.ts';
import { manyHoldsWarnings } from './many-holds.ts';
import {
  expiredReplacedData,
  lastBackupsWithData,
  expiredBackups,
  type RetentionPolicy,
} from './retention.ts';
import { isOnlySmaller } from './volume-loss.ts';

export interface RetentionInput {
  /**
   * The name of the backup that was just written or verified. All its parts are therefore known to
   * be intact.
   */
  readonly name: string;
  readonly info: BackupInfo;
  readonly here: ClusterIdentity;
  readonly policy: RetentionPolicy;
  /** The location as the user has named it, for the commands in remarks. */
  readonly source?: string | undefined;
}

interface Location {
  /** The backups that may share volumes with the newest one, the oldest first. */
  readonly related: readonly DescribedBackup[];
  readonly nowMs: number;
  /**
   * Reads one scope's data in a backup, and returns whether it is intact. Undefined if it cannot be
   * read now.
   */
  readonly isIntact: (backup: string, scope: string) => Promise<boolean | undefined>;
}

export const isOfSameSeries = (
  info: BackupInfo | undefined,
  own: BackupInfo,
  here: ClusterIdentity,
) =>
  clusterOriginOf(info, here) === 'own' && info?.set === own.set && info?.setKind === own.setKind;

/**
 * Returns the backups to delete, and `remarks` that explain each backup that is kept although the
 * policy would delete it.
 *
 * For example, a cluster is backed up nightly from 1 to 5 March with `keep: 2`, and namespace
 * `wiki` is excluded from the 3rd on. The cluster as a whole needs only the 4th and the 5th, but
 * neither has `wiki`. Its own two newest backups are the 1st and the 2nd, so only the 3rd is
 * deleted.
 */
export async function planRemoval(
  { name: newest, info: own, here, policy, source }: RetentionInput,
  { related, nowMs, isIntact }: Location,
) {
  if (isInFuture(newest, nowMs) || isCutShort(own)) return { removable: [], remarks: [] };
  const all = related.filter(
    ({ name, info }) =>
      name <= newest && backupScopeOf(name) === backupScopeOf(newest) && !info?.previous,
  );
  const series = all.filter(({ info }) => isOfSameSeries(info, own, here));
  const ours = series.filter(({ info }) => !isCutShort(info));
  const histories = historiesOf(ours, backupScopeOf(newest));
  const expired = new Set(ours.map(({ name }) => name));
  for (const views of histories.values()) {
    const unneeded = new Set(expiredBackups(views, policy));
    for (const view of views) if (!unneeded.has(view)) expired.delete(view.name);
  }
  // A backup that was cut short takes no place of another, and stays as long as an older one does.
  for (const { name, info } of series) {
    if (ours.some((backup) => backup.name === name && !expired.has(name))) break;
    if (isCutShort(info)) expired.add(name);
  }
  const remarks = remarksOnUnknown(expiredBackups(all, policy), here);
  const keep = (name: string | undefined, reason: string) => {
    if (name && expired.delete(name)) remarks.push(`the backup ${name} is kept, because ${reason}`);
  };
  const of = (scope: string) => (scope === backupScopeOf(newest) ? '' : ` of ${scopeText(scope)}`);
  const inOrder = inOrderOfTime(related, nowMs);
  for (const [name, holds] of heldBackups(inOrder)) keep(name, holdReason(name, holds));
  for (const [scope, views] of histories) {
    const good = views.filter(isUsableBackup).map(({ name }) => name);
    if (good.includes(newest) || !good.some((name) => expired.has(name))) continue;
    for (const name of good.toReversed()) {
      const intact = await isIntact(name, scope);
      if (intact !== false)
        keep(name, `it ${intact ? 'is' : 'may be'} the last complete one${of(scope)}`);
      if (intact) break;
    }
  }
  for (const [scope, name] of lastVerified(ours))
    keep(name, `it is the last verified one${of(scope)}`);
  for (const { name } of keptSinceLastPass(ours, policy))
    keep(name, 'it is verified, and no newer backup has passed in its place');
  for (const [name, members] of lastBackupsWhenReady(ours, own))
    keep(name, `it is the last one after which ${members} were ready`);
  for (const [{ name }, claim] of [ours, series].flatMap((some) => [...lastBackupsWithData(some)]))
    keep(name, `it is the last one of PVC ${claim}`);
  for (const { info } of related.filter(
    (backup) => backup.name > newest && !isReplacedDataOfCopy(backup),
  ))
    keep(info?.previous?.replacedBy, 'no backup has followed its restore yet');
  const staying = ours.filter(({ name }) => !expired.has(name));
  remarks.push(...manyHoldsWarnings(staying, { all: inOrder, policy, source }));
  const replaced = expiredReplacedData(related, { newest, here, policy, nowMs });
  return { removable: [...replaced, ...series.filter(({ name }) => expired.has(name))], remarks };
}

function holdReason(backup: string, holds: readonly HistoryBreak[]): string {
  const lasting = holds.filter((historyBreak) => !isOnlySmaller(historyBreak));
  const commands = new Set(lasting.map((historyBreak) => releaseCommand(backup, historyBreak)));
  const others = commands.size > 1 ? '; other namespaces hold it too' : '';
  return lasting[0]
    ? `${volumeLossText(lasting[0])} after it; to let --keep delete it, run ${releaseCommand(backup, lasting[0])}${others}`
    : `${volumeLossText(holds[0]!)} after it. ${SMALLER_HOLD_TEXT}`;
}

/**
 * Returns the backup history of the scope `own`, and of each namespace since it first appeared. The
 * history of a deleted namespace continues through later backups, so that its backups expire unless
 * a break holds them.
 */
function historiesOf(backups: readonly DescribedBackup[], own: string) {
  const histories = new Map([[own, backups.map((backup) => backupViewForScope(backup, own))]]);
  const contents = backups.map((backup) => new Set(scopesIn(backup)));
  for (const namespace of namespacesIn(backups)) {
    const scope = namespaceScope(namespace);
    const first = backups.findIndex(({ info }, at) => !info?.contains || contents[at]!.has(scope));
    const since = first < 0 ? [] : backups.slice(first);
    const included = since.filter(({ info }) => !info?.excluded?.includes(namespace));
    histories.set(
      scope,
      included.map((backup) => backupViewForScope(backup, scope)),
    );
  }
  return histories;
}

/** The name of the last verified backup of each namespace and application that still exists. */
function lastVerified(backups: readonly DescribedBackup[]): Map<string, string | undefined> {
  const newest = backups.at(-1);
  const tried = new Set(
    backups.flatMap((backup) => backup.verifications ?? []).map(({ scope }) => scope),
  );
  const mayExist = (scope: string) => {
    const { info } = newest!;
    if (!info?.contains || scopesIn(newest!).includes(scope) || info.contains.includes(scope))
      return true;
    return info.excluded?.includes(namespaceIn(scope));
  };
  const lastOf = (scope: string) =>
    backups.findLast((backup) => isVerified(backupViewForScope(backup, scope)))?.name;
  return new Map([...tried].filter(mayExist).map((scope) => [scope, lastOf(scope)]));
}

/**
 * The verified backups of an application that the policy kept when the last one passed. Only a new
 * pass displaces them. A cluster verifies one namespace a day, so it cannot wait for that.
 */
function keptSinceLastPass(backups: readonly DescribedBackup[], policy: RetentionPolicy) {
  const ofApplication = backups.filter(({ name }) => backupScopeOf(name) !== 'all');
  const views = ofApplication.map((backup) =>
    backupViewForScope(backup, backupScopeOf(backup.name)),
  );
  const then = views.slice(0, views.findLastIndex(isVerified) + 1);
  const expired = new Set(expiredBackups(then, policy));
  return then.filter((backup) => isVerified(backup) && !expired.has(backup));
}

function remarksOnUnknown(expired: readonly DescribedBackup[], here: ClusterIdentity): string[] {
  const names = expired
    .filter(({ info }) => clusterOriginOf(info, here) === 'unknown')
    .map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `--keep cannot tell which cluster these backups are from, so delete them yourself when you no longer need them: ${abbreviatedList(names)}`,
  ];
}
