// A backup in one file: a tar archive of its folder. Unpacked among others it is one of them.
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { OrdinalError, errorMessage } from '../base/errors.ts';
import { exists } from '../node/volume/atomic-writer.ts';
import { ARCHIVE_END, dataPadding, encodeEntry } from '../node/image/store/tar-encode.ts';
import { BLOCK_BYTES, type TarEntry } from '../node/image/store/tar-entry.ts';
import { TarReader } from '../node/image/store/tar-reader.ts';
import { INFO_FILE, isBackupName, SUMS_FILE } from './backup-format.ts';
import type { BackupDraft, BackupPlace } from './backup-place.ts';
import { removeLeftDrafts, syncFolder } from './folder-place.ts';
import { removeAtTheEnd } from './unfinished-files.ts';

interface Part {
  readonly position: number;
  readonly size: number;
}

export function filePlace(path: string, nowMs: () => number): BackupPlace {
  let index: Promise<ReadonlyMap<string, Part>> | undefined;
  const parts = async () => {
    if (!(await exists(path))) return new Map<string, Part>();
    return await (index ??= readIndex(path));
  };
  return {
    async list() {
      const files = [...(await parts()).keys()];
      return files.filter((name) => name.endsWith(`/${SUMS_FILE}`)).map(dirname);
    },
    // The next archive takes nothing from this one.
    sizeOfIntact: async () => undefined,
    size: async () => [...(await parts()).values()].reduce((sum, { size }) => sum + size, 0),
    async read(backup, file) {
      const part = (await parts()).get(`${backup}/${file}`);
      if (!part) return undefined;
      const handle = await open(path, 'r');
      try {
        const buffer = Buffer.alloc(part.size);
        const { bytesRead } = await handle.read(buffer, 0, part.size, part.position);
        return buffer.subarray(0, bytesRead);
      } finally {
        await handle.close();
      }
    },
    async create(backup) {
      // A slip of the pen must not cost anybody a file.
      if ((await exists(path)) && (await parts()).size === 0) throw foreign(path);
      await removeLeftDrafts(dirname(path), nowMs());
      return await createDraft(path, { backup, mtime: `${Math.floor(nowMs() / 1000)}` });
    },
    remove: () => rm(path, { force: true }),
  };
}

async function createDraft(
  path: string,
  { backup, mtime }: { backup: string; mtime: string },
): Promise<BackupDraft> {
  const draft = join(dirname(path), `.${basename(path)}.${backup}.part`);
  const handle = await open(draft, 'wx', 0o600);
  removeAtTheEnd(draft);
  const attributes = { mode: 0o600, uid: 0, gid: 0, mtime };
  // Several may be written at once.
  let last = Promise.resolve();
  const write = (file: string, content: Buffer) => {
    const name = `${backup}/${file}`;
    const header = encodeEntry({ name, type: 'file', attributes, size: content.length });
    last = last.then(async () => {
      for (const bytes of [header, content, dataPadding(content.length)]) {
        if (bytes.length > 0) await handle.writeFile(bytes);
      }
    });
    return last;
  };
  return {
    write,
    reuse: async () => false,
    async finish(sums) {
      await write(SUMS_FILE, sums);
      await handle.writeFile(ARCHIVE_END);
      await handle.sync();
      await handle.close();
      await rename(draft, path);
      await syncFolder(dirname(path));
    },
    async abandon() {
      await handle.close().catch(() => {});
      await rm(draft, { force: true });
    },
  };
}

/** Where each file is in the archive. Throws OrdinalError `ORD_BACKUP_FOREIGN`. */
async function readIndex(path: string): Promise<ReadonlyMap<string, Part>> {
  const found = new Map<string, Part>();
  const handle = await open(path, 'r');
  try {
    const reader = new TarReader({
      entry: ({ name, size }: TarEntry) => found.set(name, { position: reader.position, size }),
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
  const action = 'name another file, or a folder';
  return new OrdinalError('ORD_BACKUP_FOREIGN', `${path} is no backup${why}`, { action, cause });
}
