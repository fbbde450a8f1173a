// A backup that is being written to a bucket. A bucket cannot rename a folder, so the files have
// their final keys from the start, where other commands can reach them.
import { OrdinalError } from '../../../../core/base/errors.ts';
import { systemRandom } from '../../../../core/base/random.ts';
import { SUMS_FILE } from '../../format/backup-format.ts';
import {
  NameTakenError,
  readIntact,
  type BackupDraft,
  type BackupLocation,
} from '../../format/backup-location.ts';
import type { S3Client } from './s3-client.ts';

interface Bucket {
  readonly s3: S3Client;
  readonly place: BackupLocation;
  readonly keyOf: (backup: string, file: string) => string;
}

/**
 * Reserves the name with an empty file, which it returns. Each command writes its file before it
 * looks for others, so at most one of two finds none. Not every service has conditional writes.
 */
async function reserveName({ s3, place, keyOf }: Bucket, backup: string): Promise<string> {
  const own = `.draft-${systemRandom.uuid()}`;
  await s3.put(keyOf(backup, own), Buffer.alloc(0));
  if ([...(await place.sizes(backup)).keys()].every((file) => file === own)) return own;
  await s3.delete(keyOf(backup, own)).catch(() => {});
  throw new NameTakenError(backup);
}

/** Another command takes a draft that has stood still for a day for abandoned, and deletes it. */
async function assertPresent({ s3, place, keyOf }: Bucket, backup: string, files: Set<string>) {
  const listed = await place.sizes(backup);
  for (const file of files) {
    // The listing of some services lags behind.
    if (listed.has(file) || (await s3.has(keyOf(backup, file)))) continue;
    const message = `${file} was deleted from the bucket while the backup ${backup} was being written`;
    const action =
      'run the backup again; if it has not stood still for a day, check the lifecycle rules of the bucket';
    throw new OrdinalError('ORD_S3', message, { action });
  }
}

/** Throws NameTakenError. */
export async function s3Draft(bucket: Bucket, backup: string): Promise<BackupDraft> {
  const { s3, place, keyOf } = bucket;
  const reservation = await reserveName(bucket, backup);
  /** The files that this command may have created, and those that belong to the backup. */
  const touched = new Set([reservation]);
  const stored = new Set<string>();
  const write: BackupDraft['write'] = async (file, content) => {
    touched.add(file);
    await s3.put(keyOf(backup, file), content);
    stored.add(file);
  };
  // A failed delete is harmless: the file is overwritten later, or not listed in SHA256SUMS.
  const discard = async (file: string) => {
    stored.delete(file);
    await s3.delete(keyOf(backup, file)).catch(() => {});
  };
  return {
    write,
    discard,
    async reuse(file, from) {
      touched.add(file);
      const copy = await s3.copy(keyOf(from.backup, from.file), keyOf(backup, file));
      if (!copy) {
        const content = await readIntact(place, from);
        if (content) await write(file, content);
        return content !== undefined;
      }
      // If the server has computed no checksum, download the copy to verify it.
      const isIntact =
        copy.sha256 === undefined
          ? (await readIntact(place, { ...from, backup, file })) !== undefined
          : copy.sha256 === from.digest;
      if (isIntact) stored.add(file);
      return isIntact;
    },
    async finish(sums) {
      await assertPresent(bucket, backup, stored);
      await write(SUMS_FILE, sums);
      // The command may have stood still after the first check. From now on, no cleanup begins.
      await assertPresent(bucket, backup, stored);
      await discard(reservation);
    },
    // In reverse, so that the backup stops counting first, and keeps its name to the end.
    async abandon() {
      for (const file of [...touched].toReversed()) await s3.delete(keyOf(backup, file));
    },
  };
}
