// Explains a backup that has failed because its target is full.
import { errorMessage, isDiskFull, OrdinalError } from '../../../core/base/errors.ts';

/**
 * Matches the error codes of a full bucket. MinIO returns XMinioStorageFull or
 * XMinioAdminBucketQuotaExceeded, and Ceph returns QuotaExceeded.
 */
const FULL_BUCKET = /StorageFull|QuotaExceeded|InsufficientStorage/;

/** restic passes on the texts of those errors instead, and the status 507 of its REST server. */
const FULL_REPOSITORY = /minimum free (drive|disk) threshold|quota ?exceeded|insufficient storage/i;

export function isFullTarget(error: unknown): boolean {
  if (!(error instanceof OrdinalError)) return isDiskFull(error);
  if (error.code === 'ORD_RESTIC') return FULL_REPOSITORY.test(error.message);
  return error.code === 'ORD_S3' && FULL_BUCKET.test((error as { reason?: string }).reason ?? '');
}

/** Returns the error to report. */
export function explainFullTarget(error: unknown, target: string): unknown {
  if (!isFullTarget(error)) return error;
  const message = `the backup target ${target} is full, so no backup was stored: ${errorMessage(error)}`;
  const action = `enlarge it, or delete old backups there that \`ordinal backup list ${target}\` does not show as held; a lower --keep does not help, because nothing is deleted or replaced before the new backup is complete`;
  return new OrdinalError(error instanceof OrdinalError ? error.code : 'ORD_BACKUP_FULL', message, {
    action,
    cause: error,
  });
}
