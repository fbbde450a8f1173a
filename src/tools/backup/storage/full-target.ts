// Explains a backup that has failed because its target is full.
import { errorMessage, isDiskFull, OrdinalError } from '../../../core/base/errors.ts';

/**
 * Matches the error codes of a full bucket. MinIO returns XMinioStorageFull or
 * XMinioAdminBucketQuotaExceeded, and Ceph returns QuotaExceeded.
 */
const FULL_BUCKET = /StorageFull|QuotaExceeded|InsufficientStorage/;

/** Returns the error to report. */
export function explainFullTarget(error: unknown, target: string): unknown {
  const isBucket = error instanceof OrdinalError && error.code === 'ORD_S3';
  const { reason = '' } = (error ?? {}) as { reason?: string };
  if (isBucket ? !FULL_BUCKET.test(reason) : !isDiskFull(error)) return error;
  const message = `the backup target ${target} is full, so no backup was stored: ${errorMessage(error)}`;
  const action = `enlarge it, or delete old backups there that \`ordinal backup list ${target}\` does not show as held; a lower --keep does not help, because nothing is deleted or replaced before the new backup is complete`;
  return new OrdinalError(isBucket ? 'ORD_S3' : 'ORD_BACKUP_FULL', message, {
    action,
    cause: error,
  });
}
