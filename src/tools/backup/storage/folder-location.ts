// Backups in a folder, each in a subfolder. An unchanged part is a hard link to the same file, so
// each backup is complete by itself and can be deleted like any folder.
import { link, mkdir, open, readdir, realpath, rename, rm, stat, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import { exists } from '../../../core/base/path-exists.ts';
import {
  backupScopeOf,
  bytesMaxOf,
  damagedBackupError,
  fileTooLargeError,
  isBackupName,
  parseSums,
  SUMS_FILE,
  type FileChecksums,
} from '../format/backup-format.ts';
import {
  NameTakenError,
  readIntact,
  type BackupDraft,
  type BackupLocation,
  type BackupFileReference,
} from '../format/backup-location.ts';
import { openRegularFile, readRange } from '../format/bounded-read.ts';
import { piecesOf, type FileContent } from '../format/content.ts';
import {
  CHECKS_FILE,
  fileStampOf,
  formatChecks,
  parseChecks,
  partChecker,
  stampsMatch,
  withCurrentStamps,
  type PartCheck,
} from './checked-parts.ts';
import { removeOnExit } from './cleanup/unfinished-files.ts';

/**
 * Matches a backup that is being written or removed: `.NAME.part` for a folder, or
 * `.web.tar.NAME.part` for a single file.
 */
const DRAFT = /^\.(?:.+\.)?(\d{8}T\d{6}.+)\.part$/;
/**
 * A draft that is unchanged for this long counts as abandoned, because no part takes so long to
 * write.
 */
const DRAFT_MS_MAX = 24 * 3600 * 1000;
/** A draft's folder is touched regularly, to show that it is in use. */
const TOUCH_EVERY_MS = 60_000;

export function folderLocation(root: string, nowMs: () => number): BackupLocation {
  const draftOf = (backup: string) => join(root, `.${backup}.part`);
  const checksOf = async (backup: string) =>
    parseChecks(await readFileOf(root, backup, CHECKS_FILE).catch(() => undefined));
  const check = partChecker(root, { checksOf, nowMs });
  /**
   * Runs `remove`, and then updates the stamps that the last backup has recorded. Removing a hard
   * link changes the ctime of the parts that both backups share.
   */
  const keepingStamps = async (removed: string, remove: () => Promise<void>) => {
    const last = await lastBackupOf(root, backupScopeOf(removed));
    if (last === undefined) return await remove();
    const folder = join(root, last);
    const valid = await withCurrentStamps(folder, await checksOf(last), (old, now) => old === now);
    await remove();
    const content = formatChecks(await withCurrentStamps(folder, valid, stampsMatch));
    // A failed write is harmless: without this file, the next backup only takes longer.
    if (content) await replaceFileDurably(join(folder, CHECKS_FILE), content).catch(() => {});
  };
  const place: BackupLocation = {
    async list() {
      const all = (await exists(root)) ? await readdir(root) : [];
      const names = all.filter(isBackupName).toSorted();
      const isWhole = await Promise.all(names.map((name) => exists(join(root, name, SUMS_FILE))));
      return names.filter((_, index) => isWhole[index]);
    },
    read: (backup, file) => readFileOf(root, backup, file),
    sizes: (backup) => sizesIn(join(root, backup)),
    checkAhead: check,
    async create(backup) {
      await createFolder(root);
      await removeLeftDrafts(root, nowMs());
      const folder = draftOf(backup);
      if (await exists(join(root, backup, SUMS_FILE))) throw new NameTakenError(backup);
      await mkdir(folder, { mode: 0o700 }).catch((error: unknown) => {
        throw systemErrorCode(error) === 'EEXIST' ? new NameTakenError(backup) : error;
      });
      const endWatch = removeOnExit(folder);
      const draft = folderDraft({ place, root, backup, folder, check, nowMs });
      return {
        ...draft,
        finish: (sums) => draft.finish(sums).then(endWatch),
        abandon: () => draft.abandon().finally(endWatch),
      };
    },
    amend: (backup, file, content) => amendFile(join(root, backup, file), content),
    async remove(backup) {
      const draft = draftOf(backup);
      await rename(join(root, backup), draft);
      await keepingStamps(backup, () => rm(draft, { recursive: true, force: true }));
    },
  };
  return place;
}

/** Unlike `list`, it does not look into the folder of every backup. */
async function lastBackupOf(root: string, scope: string): Promise<string | undefined> {
  const names = (await readdir(root)).filter((name) => name.endsWith(scope)).toSorted();
  for (const name of names.toReversed()) {
    const isOfScope = isBackupName(name) && backupScopeOf(name) === scope;
    if (isOfScope && (await exists(join(root, name, SUMS_FILE)))) return name;
  }
  return undefined;
}

interface DraftOptions {
  readonly place: BackupLocation;
  readonly root: string;
  readonly backup: string;
  readonly folder: string;
  readonly check: (stored: BackupFileReference) => Promise<PartCheck | undefined>;
  readonly nowMs: () => number;
}

function folderDraft({ place, root, backup, folder, check, nowMs }: DraftOptions): BackupDraft {
  const folders = new Set<string>([folder]);
  let touchedMs = -Infinity;
  const prepare = async (file: string) => {
    const path = join(folder, file);
    const parent = dirname(path);
    if (!folders.has(parent)) await mkdir(parent, { recursive: true, mode: 0o700 });
    for (let one = parent; one !== folder; one = dirname(one)) folders.add(one);
    if (nowMs() - touchedMs >= TOUCH_EVERY_MS) {
      touchedMs = nowMs();
      await utimes(folder, touchedMs / 1000, touchedMs / 1000);
    }
    return path;
  };
  const checks = new Map<string, PartCheck>();
  const write = async (file: string, content: FileContent) => {
    const path = await prepare(file);
    await writeDurably(path, content);
    const now = file.startsWith('volumes/') && (await fileStampOf(path));
    if (now) checks.set(file, { ...now, digest: '', readMs: nowMs() });
  };
  /** Parts with the same content share an inode, so the stamps are taken after the last link. */
  const writeChecks = async (sums: FileChecksums) => {
    const stored = [...checks].flatMap(([file, one]) => {
      const digest = sums.get(file);
      return digest === undefined ? [] : [[file, { ...one, digest }] as const];
    });
    const content = formatChecks(await withCurrentStamps(folder, new Map(stored), stampsMatch));
    if (content) await write(CHECKS_FILE, content);
  };
  return {
    write,
    async reuse(file, from) {
      const checked = await check(from);
      if (!checked) return false;
      try {
        const source = join(root, from.backup, from.file);
        await link(checked.stamp === '' ? await realpath(source) : source, await prepare(file));
        checks.set(file, checked);
        return true;
      } catch {
        // Copy the file instead: the file system has no hard links, or the file has reached its
        // link limit.
        const content = await readIntact(place, from);
        if (content) await write(file, content);
        return content !== undefined;
      }
    },
    discard: (file) => rm(join(folder, file), { force: true }),
    async finish(sums) {
      if (formatChecks(checks)) await writeChecks(parseSums(sums.toString(), backup));
      await write(SUMS_FILE, sums);
      await Promise.all([...folders].map(syncFolder));
      await rename(folder, join(root, backup));
      await syncFolder(root);
    },
    abandon: () => rm(folder, { recursive: true, force: true }),
  };
}

export async function readFileOf(
  root: string,
  backup: string,
  file: string,
): Promise<Buffer | undefined> {
  try {
    const opened = await openRegularFile(join(root, backup, file));
    if (!opened) throw damagedBackupError(backup, file, 'is not a regular file');
    try {
      if (opened.size > bytesMaxOf(file)) throw fileTooLargeError(backup, file);
      return await readRange(opened.handle, { position: 0, size: opened.size });
    } finally {
      await opened.handle.close();
    }
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    if (code === 'EIO' || code === 'ELOOP')
      throw damagedBackupError(backup, file, `cannot be read (${code})`);
    throw error;
  }
}

/**
 * Returns the sizes of a backup's files. It follows no links to directories, and goes no deeper
 * than `volumes/NAMESPACE`.
 */
async function sizesIn(folder: string, prefix = ''): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  for (const entry of await readdir(join(folder, prefix), { withFileTypes: true })) {
    const file = prefix + entry.name;
    if (entry.isFile()) sizes.set(file, (await stat(join(folder, file))).size);
    if (!entry.isDirectory() || file.split('/').length > 2) continue;
    for (const [inner, size] of await sizesIn(folder, `${file}/`)) sizes.set(inner, size);
  }
  return sizes;
}

/** Removes the drafts that a power failure has left in the folder. */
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

/** Writes and syncs a new file. Only its owner may read it, because backups contain Secrets. */
async function writeDurably(path: string, content: FileContent): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    for await (const piece of piecesOf(content)) await file.writeFile(piece);
    await file.sync();
  } finally {
    await file.close();
  }
}

export const amendFile = (path: string, content: Buffer | undefined) =>
  content ? replaceFileDurably(path, content) : rm(path, { force: true });

/** A reader sees the old content or the new one. */
async function replaceFileDurably(path: string, content: Buffer): Promise<void> {
  const draft = `${path}.part`;
  await rm(draft, { force: true });
  await writeDurably(draft, content);
  await rename(draft, path);
  await syncFolder(dirname(path));
}

/** Makes the names in a folder survive a power failure. */
export async function syncFolder(path: string): Promise<void> {
  if (process.platform === 'win32') return; // it has no such call
  const folder = await open(path, 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

/** A recursive `mkdir` never ends below a folder such as /proc, which admits no new entry. */
async function createFolder(folder: string): Promise<void> {
  if (await exists(folder)) return;
  await createFolder(dirname(folder));
  await mkdir(folder, { mode: 0o700 }).catch((error: unknown) => {
    if (systemErrorCode(error) === 'EEXIST') return;
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    const message = `no folder can be created in ${dirname(folder)}`;
    throw new OrdinalError('ORD_BACKUP_NAME', message, { action: 'name a path on a disk' });
  });
}
