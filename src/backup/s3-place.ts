// Backups in a bucket, below a prefix. The server copies unchanged parts, so each backup is
// complete by itself and a lifecycle rule may delete old ones.
import { bytesMaxOf, isBackupName, SUMS_FILE, tooLarge } from './backup-format.ts';
import { readIntact, type BackupPlace } from './backup-place.ts';
import { ResponseTooLarge, type S3Client } from './s3-client.ts';

/** No part takes this long to write, so the command that began the draft has ended. */
const DRAFT_MS_MAX = 24 * 3600 * 1000;

export function s3Place(s3: S3Client, prefix: string, nowMs: () => number): BackupPlace {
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
  const removeLeftDrafts = async () => {
    for (const { name, isWhole } of await all()) {
      if (isWhole) continue;
      const files = await s3.list(keyOf(name, ''));
      const isLeft = files.every(({ modifiedMs }) => nowMs() - modifiedMs > DRAFT_MS_MAX);
      if (isLeft) await removeFiles(name);
    }
  };
  const place: BackupPlace = {
    list: async () => (await all()).flatMap(({ name, isWhole }) => (isWhole ? [name] : [])),
    read: (backup, file) =>
      s3.get(keyOf(backup, file), bytesMaxOf(file)).catch((error: unknown) => {
        throw error instanceof ResponseTooLarge ? tooLarge(backup, file) : error;
      }),
    async sizes(backup) {
      const folder = keyOf(backup, '');
      return new Map(
        (await s3.list(folder)).map(({ key, bytes }) => [key.slice(folder.length), bytes]),
      );
    },
    async create(backup) {
      await removeLeftDrafts();
      return {
        write: (file, content) => s3.put(keyOf(backup, file), content),
        async reuse(file, from) {
          const copy = await s3.copy(keyOf(from.backup, from.file), keyOf(backup, file));
          if (!copy) return false;
          // A server that computes no checksum has to send the copy for us to check.
          if (copy.sha256 !== undefined) return copy.sha256 === from.digest;
          return (await readIntact(place, { ...from, backup, file })) !== undefined;
        },
        discard: (file) => s3.delete(keyOf(backup, file)),
        finish: (sums) => s3.put(keyOf(backup, SUMS_FILE), sums),
        abandon: () => removeFiles(backup),
      };
    },
    async remove(backup) {
      await s3.delete(keyOf(backup, SUMS_FILE));
      await removeFiles(backup);
    },
  };
  return place;
}
