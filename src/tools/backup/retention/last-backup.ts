// Decides which backup a restore takes when none is named, in a location that several clusters may
// share. It never takes an older one silently. Pure.
import { OrdinalError } from '../../../core/base/errors.ts';
import {
  failedVerificationOf,
  isUsableBackup,
  type DescribedBackup,
} from '../format/backup-description.ts';
import { backupScopeOf, type ClusterIdentity, namespaceIn } from '../format/backup-format.ts';
import { clusterOriginOf } from '../format/cluster-id.ts';
import { isCutShort, isPartial } from '../format/partial.ts';
import { backupViewForScope } from '../format/scope-view.ts';
import { type CommandForBackup } from './candidates.ts';

export interface ChosenBackup {
  readonly name: string;
  readonly warnings: readonly string[];
}

export interface BackupChoiceOptions {
  readonly here: ClusterIdentity;
  /** `shop.web`, if one set is wanted. */
  readonly scope?: string | undefined;
  /** Take the newest backup even if it has failed its verification. */
  readonly allowFailed?: boolean | undefined;
  /**
   * The restore is only a trial. If the origin of a newer backup is unknown, this cluster's last
   * backup is used instead of throwing.
   */
  readonly isRehearsal?: boolean | undefined;
  readonly commandFor?: CommandForBackup | undefined;
  /** Is called if a volume in the chosen backup is much smaller than in a held one. */
  readonly onSmaller?: (() => void) | undefined;
}

export const NAME_ONE = 'add the name of the backup that you want to the source';

/**
 * Chooses the backup to restore from the candidates `all`, which are sorted oldest first. Throws
 * OrdinalError `ORD_BACKUP_AMBIGUOUS` or `ORD_BACKUP_FAILED`. It also throws if the last backup
 * cannot be read, because falling back would lose recent data.
 */
export function lastBackup(
  all: readonly DescribedBackup[],
  preferences: BackupChoiceOptions,
): ChosenBackup | undefined {
  const { here, scope, allowFailed, isRehearsal } = preferences;
  const backups = all
    .filter(({ info }) => !info?.previous)
    .map((backup) => backupViewForScope(backup, scope ?? backupScopeOf(backup.name)));
  const isOwn = ({ info }: DescribedBackup) => clusterOriginOf(info, here) === 'own';
  const hasOwn = backups.some(isOwn);
  const eligible = hasOwn ? backups.filter((backup) => isOwn(backup) || !backup.info) : backups;
  const newest = eligible.at(-1);
  if (!newest) return undefined;
  const hasFailed = (backup: DescribedBackup) => !allowFailed && !!failedVerificationOf(backup);
  // An older backup of another set is no substitute.
  const isAlike = ({ name }: DescribedBackup) =>
    !!scope || backupScopeOf(name) === backupScopeOf(newest.name);
  const isPassedOver = (backup: DescribedBackup) => hasFailed(backup) || isCutShort(backup.info);
  const last = eligible.findLast((backup) => !isPassedOver(backup) && isAlike(backup));
  if (!last) throw isCutShort(newest.info) ? onlyCutShort(newest) : allFailed(newest);
  const complete = eligible.filter(isAlike).findLast(isUsableBackup);
  if (!last.info) throw unreadable(last, complete);
  const newer = backups.slice(backups.indexOf(last) + 1).filter(isAlike);
  const warnings = newer
    .filter((backup) => eligible.includes(backup))
    .map(
      (backup) =>
        `${isCutShort(backup.info) ? cutShortText(backup) : failedVerificationText(backup)}; using the older backup ${last.name}`,
    );
  const strangers = newer.filter((backup) => !eligible.includes(backup));
  const doubtful = strangers.findLast(
    (backup) => clusterOriginOf(backup.info, here) === 'unknown' && !isPassedOver(backup),
  );
  if (doubtful && !isRehearsal) {
    const message = `${last.name} is the last backup that is known to be from this cluster, but ${doubtful.name} is newer and may be from it too`;
    throw new OrdinalError('ORD_BACKUP_AMBIGUOUS', message, { action: NAME_ONE });
  }
  const foreign = backups.findLast(
    (backup) => clusterOriginOf(backup.info, here) === 'other' && isAlike(backup),
  );
  if (strangers.length > 0) {
    warnings.push(
      `using ${last.name}, the last backup of this cluster; ${strangers.at(-1)?.name} is newer, but is not known to be from this cluster`,
    );
  } else if (hasOwn && foreign) {
    warnings.push(
      `using ${last.name}, the last backup of this cluster; the last one of another cluster is ${foreign.name}, which is older`,
    );
  }
  if (isPartial(last.info)) {
    const other = complete
      ? `the last complete one is ${complete.name}`
      : 'there is no complete one';
    warnings.push(`the last backup, ${last.name}, is partial; ${other}`);
  }
  return { name: last.name, warnings };
}

/** Undefined unless the backup has failed its verification. */
export function failedVerificationText(backup: DescribedBackup): string | undefined {
  const found = failedVerificationOf(backup);
  if (!found) return undefined;
  const where =
    backupScopeOf(backup.name) === 'all' && found.scope !== 'all'
      ? ` in namespace ${namespaceIn(found.scope)}`
      : '';
  return `${backup.name} failed its verification${where} at ${found.time}: ${found.failure}`;
}

export const cutShortText = ({ name }: DescribedBackup) =>
  `${name} lacks members, because one that it had stopped did not return`;

function onlyCutShort(newest: DescribedBackup): OrdinalError {
  const message = `no backup is usable: ${cutShortText(newest)}`;
  const action = `to use the members that it has, add /${newest.name} to the source`;
  return new OrdinalError('ORD_BACKUP_FAILED', message, { action });
}

function allFailed(newest: DescribedBackup): OrdinalError {
  const message = `no backup is usable: ${failedVerificationText(newest)}`;
  const action = 'verify it again, or add --allow-failed to restore it anyway';
  return new OrdinalError('ORD_BACKUP_FAILED', message, { action });
}

function unreadable(last: DescribedBackup, complete: DescribedBackup | undefined): OrdinalError {
  const [code, state] = last.isArchived
    ? (['ORD_BACKUP_ARCHIVED', 'archived'] as const)
    : (['ORD_BACKUP_DAMAGED', 'damaged'] as const);
  const message = `the last backup, ${last.name}, is ${state}: its description cannot be read`;
  const action = complete
    ? `to use an older one, add /${complete.name} to the source`
    : 'see `ordinal backup list SOURCE`';
  return new OrdinalError(code, message, { action });
}
