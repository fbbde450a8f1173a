// A backup in one file: a tar archive of its folder. It can be unpacked into a folder of backups.
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ARCHIVE_END, dataPadding, encodeEntry } from '../../../core/archive/tar-encode.ts';
import { BLOCK_BYTES, type TarEntry } from '../../../core/archive/tar-entry.ts';
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { OrdinalError, errorMessage } from '../../../core/base/errors.ts';
import { exists } from '../../../core/base/path-exists.ts';
import {
  AMENDED_FILES,
  bytesMaxOf,
  fileTooLargeError,
  INFO_FILE,
  isBackupName,
  SUMS_FILE,
} from '../format/backup-format.ts';
import { readIntact, type BackupLocation } from '../format/backup-location.ts';
import { openRegularFile, readRange } from '../format/bounded-read.ts';
import { piecesOf, type FileContent } from '../format/content.ts';
import { removeOnExit } from './cleanup/unfinished-files.ts';
import { amendFile, readFileOf, removeLeftDrafts, syncFolder } from './folder-location.ts';

interface Part {
  readonly position: number;
  readonly size: number;
}

/** The size limit of the in-memory index of file names. It equals the size limit of SHA256SUMS. */
const INDEX_BYTES_MAX = bytesMaxOf(SUMS_FILE);
/** The overhead of an index entry, besides its name. */
const ENTRY_BYTES = 64;

/** The file beside `path` for a backup that must neither replace another nor be replaced. */
export const besidePathOf = (path: string, backup: string) => `${path}.${backup}.tar`;

export function fileLocation(path: string, nowMs: () => number): BackupLocation {
  let index: Promise<ReadonlyMap<string, Part>> | undefined;
  const parts = async () => {
    if (!(await exists(path))) return new Map<string, Part>();
    return await (index ??= readIndex(path));
  };
  // The archive is never changed, so the result of a verification lies beside it.
  const besideOf = (backup: string, file: string) => `${path}.${backup}.${file}`;
  const removeBeside = async () => {
    for (const old of await place.list())
      for (const file of AMENDED_FILES) await rm(besideOf(old, file), { force: true });
  };
  const place: BackupLocation = {
    async list() {
      const files = [...(await parts()).keys()];
      const names = files.filter((name) => name.endsWith(`/${SUMS_FILE}`)).map(dirname);
      return names.filter(isBackupName).toSorted();
    },
    async sizes(backup) {
      const own = [...(await parts())].filter(([name]) => name.startsWith(`${backup}/`));
      return new Map(own.map(([name, { size }]) => [name.slice(backup.length + 1), size]));
    },
    async read(backup, file) {
      if (AMENDED_FILES.includes(file)) return await readFileOf('', '', besideOf(backup, file));
      const part = (await parts()).get(`${backup}/${file}`);
      if (!part) return undefined;
      if (part.size > bytesMaxOf(file)) throw fileTooLargeError(backup, file);
      const handle = await openArchive(path);
      try {
        return await readRange(handle, part);
      } finally {
        await handle.close();
      }
    },
    async create(backup, warn) {
      // A mistyped name must not overwrite an unrelated file.
      if ((await exists(path)) && (await parts()).size === 0) throw foreign(path);
      await removeLeftDrafts(dirname(path), nowMs());
      const draft = await createDraft(path, { backup, mtime: `${Math.floor(nowMs() / 1000)}` });
      return {
        ...draft,
        async reuse(file, from) {
          const content = await readIntact(place, from);
          if (content) await draft.write(file, content);
          return content !== undefined;
        },
        async finish(sums) {
          await removeBeside();
          await draft.finish(sums, path).finally(() => (index = undefined));
        },
        async finishBeside(sums) {
          const target = (await exists(path)) ? besidePathOf(path, backup) : path;
          await draft.finish(sums, target).finally(() => (index = undefined));
          if (target !== path) warn?.(`${path} is not replaced; the new backup is in ${target}`);
        },
      };
    },
    amend: (backup, file, content) => amendFile(besideOf(backup, file), content),
    remove: () => removeBeside().then(() => rm(path, { force: true })),
  };
  return place;
}

async function createDraft(path: string, { backup, mtime }: { backup: string; mtime: string }) {
  const draft = join(dirname(path), `.${basename(path)}.${backup}.part`);
  const handle = await open(draft, 'wx', 0o600);
  const endWatch = removeOnExit(draft);
  const attributes = { mode: 0o600, uid: 0, gid: 0, mtime };
  // Writes to the archive are queued, because callers may write several files at once.
  let last = Promise.resolve();
  const write = (file: string, content: FileContent) => {
    const name = `${backup}/${file}`;
    const header = encodeEntry({ name, type: 'file', attributes, size: content.length });
    last = last.then(async () => {
      for (const part of [header, content, dataPadding(content.length)]) {
        for await (const piece of piecesOf(part)) await handle.writeFile(piece);
      }
    });
    return last;
  };
  return {
    write,
    // A discarded file stays in the archive, where SHA256SUMS does not list it and a later entry
    // replaces it.
    discard: async () => {},
    async finish(sums: Buffer, target: string) {
      await write(SUMS_FILE, sums);
      await handle.writeFile(ARCHIVE_END);
      await handle.sync();
      await handle.close();
      await rename(draft, target);
      endWatch();
      await syncFolder(dirname(path));
    },
    async abandon() {
      await handle.close().catch(() => {});
      await rm(draft, { force: true });
      endWatch();
    },
  };
}

/** Where each file is in the archive. Throws OrdinalError `ORD_BACKUP_FOREIGN`. */
async function readIndex(path: string): Promise<ReadonlyMap<string, Part>> {
  const found = new Map<string, Part>();
  const handle = await openArchive(path);
  let indexBytes = 0;
  try {
    const reader = new TarReader({
      entry({ name, size }: TarEntry) {
        indexBytes += name.length + ENTRY_BYTES;
        if (indexBytes > INDEX_BYTES_MAX) throw new Error('it has too many entries');
        found.set(name, { position: reader.position, size });
      },
      data() {},
      dataEnd() {},
    });
    await readHeaders(handle, reader);
  } catch (error) {
    throw foreign(path, error);
  } finally {
    await handle.close();
  }
  const isOurs = ([name]: [string, Part]) =>
    isBackupName(dirname(name)) && basename(name) === INFO_FILE;
  if (![...found].some(isOurs)) throw foreign(path);
  return found;
}

async function openArchive(path: string): Promise<FileHandle> {
  const opened = await openRegularFile(path);
  if (!opened) throw foreign(path, new Error('it is not a regular file'));
  return opened.handle;
}

async function readHeaders(handle: FileHandle, reader: TarReader): Promise<void> {
  const block = Buffer.alloc(BLOCK_BYTES);
  while (!reader.ended) {
    const { bytesRead } = await handle.read(block, 0, BLOCK_BYTES, reader.position);
    if (bytesRead === 0) break;
    reader.write(block.subarray(0, bytesRead));
    reader.skip();
  }
  reader.end();
}

function foreign(path: string, cause?: unknown): OrdinalError {
  const why = cause === undefined ? '' : `: ${errorMessage(cause)}`;
  const action = 'specify another file or a folder';
  return new OrdinalError('ORD_BACKUP_FOREIGN', `${path} is not a backup${why}`, { action, cause });
}
