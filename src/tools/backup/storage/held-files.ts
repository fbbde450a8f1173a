// A backup file holds one backup, which the next backup of the same application replaces. Any other
// backup is moved to a file beside the original, `web.tar.NAME.tar`, and still belongs to the
// location. So does a backup that was cut short.
import { constants, copyFile, link, readdir, rename } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { exists } from '../../../core/base/path-exists.ts';
import { type Warn } from '../../../core/base/pure/warning.ts';
import { AMENDED_FILES, isBackupName } from '../format/backup-format.ts';
import { readIntact, type BackupLocation } from '../format/backup-location.ts';
import { besidePathOf, fileLocation } from './file-location.ts';

export function fileLocationWithHolds(path: string, nowMs: () => number): BackupLocation {
  const main = fileLocation(path, nowMs);
  const heldLocations = new Map<string, BackupLocation>();
  const pathOf = (backup: string) => besidePathOf(path, backup);
  const heldLocation = (backup: string) => {
    if (!heldLocations.has(backup)) heldLocations.set(backup, fileLocation(pathOf(backup), nowMs));
    return heldLocations.get(backup)!;
  };
  const placeOf = async (backup: string) =>
    (await exists(pathOf(backup))) ? heldLocation(backup) : main;
  const preserve = async (backup: string, warn?: Warn) => {
    if (await exists(pathOf(backup))) return;
    await link(path, pathOf(backup)).catch(async () => {
      // The file system has no hard links.
      await copyFile(path, `${pathOf(backup)}.part`, constants.COPYFILE_FICLONE);
      await rename(`${pathOf(backup)}.part`, pathOf(backup));
    });
    for (const file of AMENDED_FILES) {
      const content = await main.read(backup, file);
      if (content) await heldLocation(backup).amend(backup, file, content);
    }
    warn?.(`the earlier backup ${backup} is now in ${pathOf(backup)}`);
  };
  return {
    async list() {
      const prefix = `${basename(path)}.`;
      const beside = (await readdir(dirname(path)).catch(() => []))
        .filter((file) => file.startsWith(prefix) && file.endsWith('.tar'))
        .map((file) => file.slice(prefix.length, -'.tar'.length))
        .filter(isBackupName);
      return [...new Set([...beside, ...(await main.list())])].toSorted();
    },
    read: async (backup, file) => await (await placeOf(backup)).read(backup, file),
    sizes: async (backup) => await (await placeOf(backup)).sizes(backup),
    amend: async (backup, file, content) =>
      await (await placeOf(backup)).amend(backup, file, content),
    remove: async (backup) => await (await placeOf(backup)).remove(backup),
    async create(backup, warn) {
      const draft = await main.create(backup, warn);
      return {
        ...draft,
        async finish(sums, replaced) {
          for (const old of await main.list()) if (old !== replaced) await preserve(old, warn);
          await draft.finish(sums);
          if (replaced && (await exists(pathOf(replaced))))
            await heldLocation(replaced).remove(replaced);
        },
        async reuse(file, from) {
          const content = await readIntact(await placeOf(from.backup), from);
          if (content) await draft.write(file, content);
          return content !== undefined;
        },
      };
    },
  };
}
