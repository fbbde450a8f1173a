// Removes the backups that a retention policy does not keep, but only those that are known to be of
// the same set and cluster, and never the last good one or one that a break holds.
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { listOf } from '../../../core/volume-copy/plan/tar-messages.ts';
import { workOf, type Work } from '../../../core/volume-copy/work.ts';
import { isGood, isPartial, readDescription } from '../format/backup-description.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import {
  scopeOf,
  storedVolumes,
  unlessDamaged,
  type BackupInfo,
  type ClusterIdentity,
} from '../format/backup-format.ts';
import { readIntact, type BackupPlace } from '../storage/backup-place.ts';
import { originOf } from '../format/cluster-id.ts';
import { heldBackups, lossText, releaseCommand } from './holds.ts';
import { describeRelated } from './read-history.ts';
import {
  expiredBackups,
  hasRules,
  lastWithData,
  type RetentionPolicy,
  PREVIOUS_DAYS,
  expiredPrevious,
} from './retention.ts';

export interface Retention {
  /** The backup that was just written or verified, each part of which was stored or checked. */
  readonly name: string;
  readonly info: BackupInfo;
  readonly here: ClusterIdentity;
  readonly policy: RetentionPolicy;
  readonly isDryRun?: boolean | undefined;
}

export const isOfSameLine = (
  info: BackupInfo | undefined,
  own: BackupInfo,
  here: ClusterIdentity,
) => originOf(info, here) === 'own' && info?.set === own.set && info?.setKind === own.setKind;

/** `refused` are those that a bucket protects for longer than the policy keeps them. */
export async function removeOld(place: BackupPlace, retention: Retention, work: Work) {
  const [deleted, refused]: [string[], string[]] = [[], []];
  const { policy, isDryRun } = retention;
  for (const { name, info } of hasRules(policy) ? await removable(place, retention, work) : []) {
    try {
      if (!isDryRun) await place.remove(name);
      deleted.push(name);
      const reason = info?.previous
        ? `whose data a restore replaced more than ${PREVIOUS_DAYS} days ago`
        : 'which no --keep option keeps';
      work.warn(`${isDryRun ? 'would delete' : 'deleted'} the backup ${name}, ${reason}`);
    } catch (error) {
      if (!(error instanceof OrdinalError) || !['ORD_S3', 'ORD_RESTIC'].includes(error.code))
        throw error;
      refused.push(name);
      work.warn(`the old backup ${name} could not be deleted: ${errorMessage(error)}`);
    }
  }
  return { deleted, refused };
}

async function removable(
  place: BackupPlace,
  { name: newest, info: own, here, policy }: Retention,
  { warn, signal }: Work,
): Promise<DescribedBackup[]> {
  const related = await describeRelated(place, scopeOf(newest), await place.list());
  const all = related.filter(
    ({ name, info }) => name <= newest && scopeOf(name) === scopeOf(newest) && !info?.previous,
  );
  const held = heldBackups(related);
  const unknown = expiredBackups(all, policy)
    .filter(({ info }) => originOf(info, here) === 'unknown')
    .map(({ name }) => name);
  if (unknown.length > 0) {
    warn(
      `--keep cannot tell which cluster these backups are from, so delete them yourself when you no longer need them: ${listOf(unknown)}`,
    );
  }
  const ours = all.filter(({ info }) => isOfSameLine(info, own, here));
  const expired = expiredBackups(ours, policy);
  const found = expiredPrevious(related, { newest, here, policy, nowMs: systemClock.now() });
  if (expired.length === 0) return found;
  const lastVerified = ours.findLast((one) => isGood(one) && one.verifications?.length);
  const lastComplete = isPartial(own) ? await lastIntact(place, ours, signal) : undefined;
  const lastCopies = lastWithData(ours);
  for (const backup of expired) {
    const { name } = backup;
    const hold = held.get(name);
    if (hold) {
      warn(
        `the backup ${name} is kept, because ${lossText(hold)} after it; to let --keep delete it, run ${releaseCommand(name)}`,
      );
      continue;
    }
    if (backup === lastComplete || backup === lastVerified) {
      const which = backup === lastComplete ? 'complete' : 'verified';
      warn(`the backup ${name} is kept, because it is the last ${which} one`);
      continue;
    }
    if (lastCopies.has(backup)) {
      warn(
        `the backup ${name} is kept, because it is the last one of PVC ${lastCopies.get(backup)}`,
      );
      continue;
    }
    if (related.some((one) => one.name > newest && one.info?.previous?.replacedBy === name)) {
      warn(`the backup ${name} is kept, because no backup has followed its restore yet`);
      continue;
    }
    found.push(backup);
  }
  return found;
}

async function lastIntact(place: BackupPlace, backups: DescribedBackup[], signal: AbortSignal) {
  for (const backup of backups.filter(isGood).toReversed()) {
    if (await isIntact(place, backup.name, signal)) return backup;
  }
  return undefined;
}

export async function isIntact(
  place: BackupPlace,
  backup: string,
  signal: AbortSignal,
): Promise<boolean> {
  const description = await readDescription(place, backup);
  for (const [file, digest] of description?.sums ?? []) {
    signal.throwIfAborted();
    if (!(await readIntact(place, { backup, file, digest }))) return false;
  }
  const reader = description && place.engine?.reader({ name: backup, info: description.info });
  for (const volume of reader && description ? storedVolumes(description) : []) {
    const isRead = await reader?.check(volume, workOf({ signal })).then(() => true, unlessDamaged);
    if (!isRead) return false;
  }
  return description !== undefined;
}
