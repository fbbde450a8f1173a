// Backups in a bucket, below a prefix. Parts that did not change are copied there by the server:
// each backup is whole by itself, and a bucket may let old ones expire.
import { isBackupName, SUMS_FILE } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';
import type { S3Client } from './s3-client.ts';

/** Nothing was added for so long: whoever began it is gone. */
const DRAFT_MS_MAX = 24 * 3600 * 1000;

export function s3Place(s3: S3Client, prefix: string, nowMs: () => number): BackupPlace {
  const root = prefix === '' ? '' : `${prefix}/`;
  const keyOf = (backup: string, file: string) => `${root}${backup}/${file}`;
  const all = async () => {
    const folders = await s3.folders(root);
    const names = folders.map((folder) => folder.slice(root.length, -1)).filter(isBackupName);
    const areWhole = await Promise.all(names.map((name) => s3.has(keyOf(name, SUMS_FILE))));
    return names.toSorted().map((name) => ({ name, isWhole: areWhole[names.indexOf(name)] }));
  };
  const removeFiles = async (backup: string) => {
    for (const { key } of await s3.list(keyOf(backup, ''))) await s3.delete(key);
  };
  const removeLeftDrafts = async () => {
    for (const { name, isWhole } of await all()) {
      if (isWhole) continue;
      const times = (await s3.list(keyOf(name, ''))).map(({ modifiedMs }) => modifiedMs);
      if (nowMs() - Math.max(...times) > DRAFT_MS_MAX) await removeFiles(name);
    }
  };
  return {
    list: async () => (await all()).flatMap(({ name, isWhole }) => (isWhole ? [name] : [])),
    read: (backup, file) => s3.get(keyOf(backup, file)),
    async sizeOfIntact(backup, files) {
      const listed = new Map((await s3.list(keyOf(backup, ''))).map((one) => [one.key, one.bytes]));
      const sizes = [...files.keys()].flatMap((file) => listed.get(keyOf(backup, file)) ?? []);
      return sizes.length < files.size ? undefined : sizes.reduce((sum, size) => sum + size, 0);
    },
    size: async (backup) =>
      (await s3.list(keyOf(backup, ''))).reduce((sum, { bytes }) => sum + bytes, 0),
    async create(backup) {
      await removeLeftDrafts();
      return {
        write: (file, content) => s3.put(keyOf(backup, file), content),
        reuse: (file, _content, from) =>
          s3.copy(keyOf(from.backup, from.file), keyOf(backup, file)),
        finish: (sums) => s3.put(keyOf(backup, SUMS_FILE), sums),
        abandon: () => removeFiles(backup),
      };
    },
    async remove(backup) {
      await s3.delete(keyOf(backup, SUMS_FILE));
      await removeFiles(backup);
    },
  };
}
