// Removes the backups that `planRemoval` has chosen.
import { ignoring } from '../../../core/api/meta/status-error.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import {
  operationContextOf,
  type OperationContext,
} from '../../../core/volume-copy/operation-context.ts';
import { readDescription, type DescribedBackup } from '../format/backup-description.ts';
import {
  backupScopeOf,
  storedVolumes,
  ignoreDamaged,
  type StoredVolumeFiles,
} from '../format/backup-format.ts';
import { readIntact, type BackupLocation } from '../format/backup-location.ts';
import { planRemoval, type RetentionInput } from './plan-removal.ts';
import { describeRelatedBackups } from './read-history.ts';
import { restoreGuard, type GuardOptions } from './restore-guard.ts';
import { hasRules, REPLACED_DATA_RETENTION_DAYS } from './retention.ts';

interface RemovalOptions extends GuardOptions {
  readonly isDryRun?: boolean | undefined;
}

/**
 * Deletes the expired backups. `refused` in the result lists those that the bucket still protects
 * from deletion.
 */
export async function removeExpiredBackups(
  place: BackupLocation,
  retention: RetentionInput & RemovalOptions,
  work: OperationContext,
) {
  const backups = hasRules(retention.policy) ? await removable(place, retention, work) : [];
  return await removeBackups(place, { ...retention, backups }, work);
}

/** Spares the source of an unfinished restore. */
export async function removeBackups(
  place: BackupLocation,
  { backups, isDryRun, ...options }: RemovalOptions & { backups: readonly DescribedBackup[] },
  work: OperationContext,
) {
  const deleted: string[] = [];
  const refused: string[] = [];
  const isBeingRestored = restoreGuard(place, options, work);
  for (const { name, info } of backups) {
    if (await isBeingRestored(name)) continue;
    try {
      if (!isDryRun) await place.remove(name);
      deleted.push(name);
      const reason = info?.previous
        ? `whose data a restore replaced more than ${REPLACED_DATA_RETENTION_DAYS} days ago`
        : 'which no --keep option keeps';
      work.warn(`${isDryRun ? 'would delete' : 'deleted'} the backup ${name}, ${reason}`);
    } catch (error) {
      if (!(error instanceof OrdinalError) || !['ORD_S3', 'ORD_RESTIC'].includes(error.code))
        throw error;
      refused.push(name);
      work.warn(`the old backup ${name} could not be deleted: ${errorMessage(error)}`);
    }
  }
  await place.engine?.forgetUnneeded();
  return { deleted, refused };
}

const isUnreachable = (error: unknown) =>
  error instanceof OrdinalError && error.code === 'ORD_RESTIC';

async function removable(
  place: BackupLocation,
  retention: RetentionInput,
  { warn, signal }: OperationContext,
) {
  const plan = await planRemoval(retention, {
    related: await describeRelatedBackups(place, backupScopeOf(retention.name), await place.list()),
    nowMs: systemClock.now(),
    isIntact: (backup, scope) =>
      isIntact(place, { backup, scope }, signal).catch(ignoring(isUnreachable)),
  });
  for (const remark of plan.remarks) warn(remark);
  return plan.removable;
}

/** Reads the backup. With a scope, it skips the volumes outside that scope's namespace. */
export async function isIntact(
  place: BackupLocation,
  { backup, scope }: { readonly backup: string; readonly scope?: string },
  signal: AbortSignal,
): Promise<boolean> {
  const description = await readDescription(place, backup);
  if (!description) return false;
  const all = storedVolumes(description);
  const isWanted = ({ namespace }: StoredVolumeFiles) => scope?.startsWith(`${namespace}.`) ?? true;
  const skipped = new Set(all.flatMap((volume) => (isWanted(volume) ? [] : volume.files)));
  for (const [file, digest] of description.sums) {
    signal.throwIfAborted();
    if (!skipped.has(file) && !(await readIntact(place, { backup, file, digest }))) return false;
  }
  const reader = place.engine?.reader({ name: backup, info: description.info });
  for (const volume of reader ? all.filter(isWanted) : []) {
    const isRead = await reader
      ?.check(volume, operationContextOf({ signal }))
      .then(() => true, ignoreDamaged);
    if (!isRead) return false;
  }
  return true;
}
