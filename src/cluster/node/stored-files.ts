// Lists and flushes the files of a volume, and copies its SQLite databases. Like the listing, it
// never follows a link.
import { execFile } from 'node:child_process';
import { closeSync, constants, openSync, readSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import { listFiles, type FileInspector, type FileListing } from './list-files.ts';

/** The most files to list. The response is then about 150 MB, and it must fit in one string. */
const STORED_FILES_MAX = 1_000_000;
const FLUSH_MS_MAX = 120_000;
const FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
/** A database consists of whole pages of at least this size. */
const SQLITE_PAGE_BYTES_MIN = 512;
const SQLITE_HEADER = Buffer.from('SQLite format 3\0');
/** The size limit for all of a pod's copied databases, which are sent in one response. */
const COPIED_BYTES_MAX = 64 * 2 ** 20;
const COPY_TRIES = 10;

async function withFile<T>(file: string, use: (handle: FileHandle) => Promise<T>) {
  const handle = await open(file, FLAGS).catch(() => undefined);
  try {
    return handle && (await handle.stat()).isFile() ? await use(handle) : undefined;
  } finally {
    await handle?.close();
  }
}

export type VolumeLister = (
  source: string,
  place: { readonly at: string; readonly hidden: ReadonlySet<string> },
) => Promise<FileListing>;

/**
 * Returns a function that lists the volumes of one pod. A mount that several containers share is
 * listed only once.
 */
export function storedFileLister(): VolumeLister {
  const inspect = sqliteCopier();
  const listings = new Map<string, FileListing>();
  return async (source, { at, hidden }) => {
    const key = [source, at, ...[...hidden].filter((path) => path.startsWith(at))].join('\0');
    const known = listings.get(key);
    if (known) return known;
    const listing = await listFiles(source, { at, hidden, inspect, filesMax: STORED_FILES_MAX });
    await flush(source);
    listings.set(key, listing);
    return listing;
  };
}

/**
 * Flushes the whole file system with `sync -f`, because Node.js has no `syncfs`. That costs little
 * more than the `fsync` of one file.
 */
async function flush(source: string): Promise<void> {
  await promisify(execFile)('sync', ['-f', source], { timeout: FLUSH_MS_MAX });
}

function isSqlite(file: string): boolean {
  const header = Buffer.alloc(SQLITE_HEADER.length);
  const descriptor = openSync(file, FLAGS);
  try {
    readSync(descriptor, header, { position: 0 });
  } finally {
    closeSync(descriptor);
  }
  return header.equals(SQLITE_HEADER);
}

function sqliteCopier(): FileInspector {
  let bytesLeft = COPIED_BYTES_MAX;
  const copy = async (file: string) => {
    const parts = await copyDatabase(file, bytesLeft);
    if (!parts) return {};
    for (const [, bytes] of parts) bytesLeft -= bytes.length;
    const encoded = parts.map(([suffix, bytes]) => [suffix, bytes.toString('base64')] as const);
    return { sqlite: Object.fromEntries(encoded) };
  };
  return (file, size) => {
    try {
      const hasPages = size > 0 && size % SQLITE_PAGE_BYTES_MIN === 0;
      return hasPages && isSqlite(file) ? copy(file) : undefined;
    } catch {
      // A file that cannot be read is listed all the same.
      return undefined;
    }
  };
}

/**
 * Copies a SQLite database with its journals. If the main file is unchanged after the journals are
 * read, the copy equals what a crash would have left. Undefined if the database is too large or
 * keeps changing.
 */
async function copyDatabase(file: string, bytesMax: number) {
  const tooLarge = Symbol('too large');
  const read = (suffix: string) =>
    withFile(`${file}${suffix}`, async (handle) =>
      (await handle.stat()).size > bytesMax ? tooLarge : await handle.readFile(),
    );
  for (let tries = 0; tries < COPY_TRIES; tries++) {
    const parts: [string, Buffer][] = [];
    for (const suffix of ['', '-wal', '-journal', '']) {
      const bytes = await read(suffix);
      if (bytes === tooLarge || (!bytes && suffix === '')) return undefined;
      if (bytes) parts.push([suffix, bytes]);
    }
    const [, again] = parts.pop() ?? [];
    if (again && parts[0]?.[1].equals(again)) return parts;
  }
  return undefined;
}
