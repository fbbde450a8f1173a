// Backups in a bucket, below a prefix. The server copies unchanged parts, so each backup is
// complete by itself and a lifecycle rule may delete old ones.
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { type Warn } from '../../../../core/base/pure/warning.ts';
import {
  bytesMaxOf,
  isBackupName,
  SUMS_FILE,
  fileTooLargeError,
} from '../../format/backup-format.ts';
import type { BackupLocation } from '../../format/backup-location.ts';
import {
  ARCHIVE_CLASSES,
  ResponseTooLarge,
  S3Refusal,
  type S3Client,
  type S3Object,
} from './s3-client.ts';
import { s3Draft } from './s3-draft.ts';

/**
 * A draft that is unchanged for this long counts as abandoned, because no part takes so long to
 * write.
 */
const DRAFT_MS_MAX = 24 * 3600 * 1000;

export function s3Location(s3: S3Client, prefix: string, nowMs: () => number): BackupLocation {
  const root = prefix === '' ? '' : `${prefix}/`;
  const keyOf = (backup: string, file: string) => `${root}${backup}/${file}`;
  const all = async () => {
    const folders = await s3.folders(root);
    const names = folders
      .map((folder) => folder.slice(root.length, -1))
      .filter(isBackupName)
      .toSorted();
    const areWhole = await Promise.all(names.map((name) => s3.has(keyOf(name, SUMS_FILE))));
    return names.map((name, index) => ({ name, isWhole: areWhole[index] }));
  };
  const removeFiles = async (backup: string) => {
    for (const { key } of await s3.list(keyOf(backup, ''))) await s3.delete(key);
  };
  const removeLeftDrafts = async (warn?: Warn) => {
    for (const { name, isWhole } of await all()) {
      if (isWhole) continue;
      const files = await s3.list(keyOf(name, ''));
      if (!isAbandoned(files, nowMs())) continue;
      await removeFiles(name).catch((error: unknown) => {
        warn?.(`the files of the unfinished backup ${name} are left: ${errorMessage(error)}`);
      });
    }
  };
  const place: BackupLocation = {
    list: async () => (await all()).flatMap(({ name, isWhole }) => (isWhole ? [name] : [])),
    read: (backup, file) =>
      s3.get(keyOf(backup, file), bytesMaxOf(file)).catch((error: unknown) => {
        if (error instanceof S3Refusal && error.reason === 'InvalidObjectState')
          throw archived(backup, file);
        throw error instanceof ResponseTooLarge ? fileTooLargeError(backup, file) : error;
      }),
    async sizes(backup) {
      const folder = keyOf(backup, '');
      return new Map(
        (await s3.list(folder)).map(({ key, bytes }) => [key.slice(folder.length), bytes]),
      );
    },
    isArchived: (backup) => hasArchivedFiles(s3, keyOf(backup, '')),
    async create(backup, warn) {
      await removeLeftDrafts(warn);
      return await s3Draft({ s3, place, keyOf }, backup);
    },
    async amend(backup, file, content) {
      const put = () => s3.put(keyOf(backup, file), content ?? Buffer.alloc(0));
      await (content ? put() : s3.delete(keyOf(backup, file)).catch(put));
    },
    async remove(backup) {
      await s3.delete(keyOf(backup, SUMS_FILE));
      await removeFiles(backup);
    },
  };
  return place;
}

/**
 * True if the files are an old, unfinished backup. SHA256SUMS is looked for again here, because
 * during an outage a proxy may have wrongly reported it as missing.
 */
const isAbandoned = (files: readonly S3Object[], nowMs: number) =>
  files.every(
    ({ key, modifiedMs }) => nowMs - modifiedMs > DRAFT_MS_MAX && !key.endsWith(`/${SUMS_FILE}`),
  );

/**
 * True if the backup's files are in an archive storage class. They are archived together, so only
 * the largest is checked. Amazon does not archive objects below 128 KB, so a readable description
 * does not show that the data is readable.
 */
async function hasArchivedFiles(s3: S3Client, folder: string): Promise<boolean> {
  const classes = [...ARCHIVE_CLASSES, 'INTELLIGENT_TIERING'];
  const [largest] = (await s3.list(folder))
    .filter(({ storageClass = '' }) => classes.includes(storageClass))
    .toSorted((one, other) => other.bytes - one.bytes);
  return largest !== undefined && (await s3.isArchived(largest.key));
}

function archived(backup: string, file: string): OrdinalError {
  const message = `${file} of the backup ${backup} is in an archive storage class`;
  const action = 'have the service retrieve the objects of that backup, or choose a newer one';
  return new OrdinalError('ORD_BACKUP_ARCHIVED', message, { action });
}
