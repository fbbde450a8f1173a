// Backups in a folder, each in one of its own. A part that did not change is a further name of the
// same file, so each backup is whole by itself and can be removed like any folder.
import { link, mkdir, open, readdir, readFile, rename, rm, stat, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemErrorCode } from '../base/errors.ts';
import { exists } from '../node/volume/atomic-writer.ts';
import { isBackupName, sha256, SUMS_FILE, type Sums } from './backup-format.ts';
import type { BackupPlace } from './backup-place.ts';
import { removeAtTheEnd } from './unfinished-files.ts';

/** `.NAME.part`, or `.web.tar.NAME.part` of a file: being written, or being removed. */
const DRAFT = /^\.(?:.+\.)?(\d{8}T\d{6}.+)\.part$/;
/** Nobody writes a part for so long: whoever began it, on whatever machine, is gone. */
const DRAFT_MS_MAX = 24 * 3600 * 1000;

export function folderPlace(root: string, nowMs: () => number): BackupPlace {
  const draftOf = (backup: string) => join(root, `.${backup}.part`);
  return {
    async list() {
      const all = (await exists(root)) ? await readdir(root) : [];
      const names = all.filter(isBackupName).toSorted();
      const isWhole = await Promise.all(names.map((name) => exists(join(root, name, SUMS_FILE))));
      return names.filter((_, index) => isWhole[index]);
    },
    async read(backup, file) {
      try {
        return await readFile(join(root, backup, file));
      } catch (error) {
        if (systemErrorCode(error) === 'ENOENT') return undefined;
        throw error;
      }
    },
    sizeOfIntact: (backup, files) => sizeOfIntact(join(root, backup), files),
    async size(backup) {
      const names = await readdir(join(root, backup), { recursive: true });
      const all = await Promise.all(names.map((name) => stat(join(root, backup, name))));
      return all.reduce((sum, stats) => sum + (stats.isFile() ? stats.size : 0), 0);
    },
    async create(backup) {
      await mkdir(root, { recursive: true, mode: 0o700 });
      await removeLeftDrafts(root, nowMs());
      const draft = draftOf(backup);
      await mkdir(draft, { mode: 0o700 });
      removeAtTheEnd(draft);
      const folders = new Set<string>([draft]);
      const place = async (file: string) => {
        const path = join(draft, file);
        const folder = dirname(path);
        if (!folders.has(folder)) await mkdir(folder, { recursive: true, mode: 0o700 });
        for (let one = folder; one !== draft; one = dirname(one)) folders.add(one);
        return path;
      };
      const write = async (file: string, content: Buffer) => {
        await writeDurably(await place(file), content);
        await utimes(draft, nowMs() / 1000, nowMs() / 1000); // a sign of life
      };
      return {
        write,
        async reuse(file, content, from) {
          try {
            const source = join(root, from.backup, from.file);
            // What the disk has damaged must not go from one backup to the next.
            if (content && !(await readFile(source)).equals(content)) return false;
            await link(source, await place(file));
            return true;
          } catch {
            return false; // it is gone, has too many names, or the disk knows only one
          }
        },
        async finish(sums) {
          await write(SUMS_FILE, sums);
          for (const folder of folders) await syncFolder(folder);
          await rename(draft, join(root, backup));
          await syncFolder(root);
        },
        abandon: () => rm(draft, { recursive: true, force: true }),
      };
    },
    async remove(backup) {
      const draft = draftOf(backup);
      await rename(join(root, backup), draft);
      await rm(draft, { recursive: true, force: true });
    },
  };
}

async function sizeOfIntact(folder: string, files: Sums): Promise<number | undefined> {
  let bytes = 0;
  for (const [file, digest] of files) {
    const content = await readFile(join(folder, file)).catch(() => undefined);
    if (!content || sha256(content) !== digest) return undefined;
    bytes += content.length;
  }
  return bytes;
}

/** Removes what a machine that lost its power has left in the folder. */
export async function removeLeftDrafts(root: string, nowMs: number): Promise<void> {
  for (const name of await readdir(root)) {
    if (!isBackupName(DRAFT.exec(name)?.[1] ?? '')) continue;
    const path = join(root, name);
    const stats = await stat(path).catch(() => undefined);
    if (stats && nowMs - stats.mtimeMs > DRAFT_MS_MAX) {
      await rm(path, { recursive: true, force: true });
    }
  }
}

/** Secrets are in it: nobody else may read it. */
async function writeDurably(path: string, content: Buffer): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    await file.writeFile(content);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Without it a machine that loses its power may lose the names. */
export async function syncFolder(path: string): Promise<void> {
  if (process.platform === 'win32') return; // it has no such call
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
