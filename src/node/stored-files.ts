// Flushes a file of a volume, and copies it if it is a SQLite database. Like the listing, it never
// follows a link.
import { constants } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import type { Inspector } from './list-files.ts';

const SQLITE_HEADER = Buffer.from('SQLite format 3\0');
/** For all databases of one pod. They travel in one answer. */
const COPIED_BYTES_MAX = 64 * 2 ** 20;
const COPY_TRIES = 10;

async function withFile<T>(file: string, use: (handle: FileHandle) => Promise<T>) {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  const handle = await open(file, flags).catch(() => undefined);
  try {
    return handle && (await handle.stat()).isFile() ? await use(handle) : undefined;
  } finally {
    await handle?.close();
  }
}

export function storedFileInspector(): Inspector {
  let bytesLeft = COPIED_BYTES_MAX;
  return async (file) => {
    const isSqlite = await withFile(file, async (handle) => {
      // A read-only volume has nothing to flush.
      await handle.sync().catch(() => {});
      const { buffer } = await handle.read({
        buffer: Buffer.alloc(SQLITE_HEADER.length),
        position: 0,
      });
      return buffer.equals(SQLITE_HEADER);
    });
    const parts = isSqlite ? await copyDatabase(file, bytesLeft) : undefined;
    if (!parts) return {};
    for (const [, bytes] of parts) bytesLeft -= bytes.length;
    return {
      sqlite: Object.fromEntries(
        parts.map(([suffix, bytes]) => [suffix, bytes.toString('base64')]),
      ),
    };
  };
}

/**
 * If the main file is the same before and after its journals are read, the copy is what a crash
 * would have left. Undefined: it is too large, or it never stood still.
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
