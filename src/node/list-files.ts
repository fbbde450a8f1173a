// Lists the regular files below a directory to which a container writes. It never follows a link,
// not even one that the container puts in the place of a directory meanwhile.
import { constants } from 'node:fs';
import { lstat, open, opendir } from 'node:fs/promises';
import { join } from 'node:path';
import type { WrittenFile } from '../api/ordinal/written-files.ts';

/** They keep the answer below a megabyte or so, and the walk below a few seconds. */
const FILES_MAX = 5000;
const ENTRIES_MAX = 20_000;
/** Each level keeps two descriptors open. */
const DEPTH_MAX = 40;

type ListedFile = Omit<WrittenFile, 'storage' | 'volume'>;

/** Gets a path on the machine, and returns more facts about the file. */
export type Inspector = (file: string) => Promise<Pick<ListedFile, 'sqlite'>>;

export interface Listing {
  readonly files: ListedFile[];
  truncated: boolean;
}

/** `at` is the path of `source` in the container, and `hidden` are paths there to leave out. */
export async function listFiles(
  source: string,
  {
    at,
    hidden,
    inspect,
  }: { at: string; hidden: ReadonlySet<string>; inspect?: Inspector | undefined },
): Promise<Listing> {
  const listing: Listing = { files: [], truncated: false };
  let entries = 0;
  const isFull = () => entries >= ENTRIES_MAX || listing.files.length >= FILES_MAX;
  const visit = async (file: string, path: string, depth: number): Promise<void> => {
    if (hidden.has(path)) return;
    entries += 1;
    const stats = await lstat(file);
    if (stats.isFile()) {
      const modifiedMs = Math.round(stats.mtimeMs);
      const createdMs = Math.round(stats.birthtimeMs) || undefined;
      const [size, mode] = [stats.size, stats.mode & 0o7777];
      listing.files.push({ path, size, mode, modifiedMs, createdMs, ...(await inspect?.(file)) });
    }
    if (!stats.isDirectory()) return;
    const handle = await open(file, constants.O_DIRECTORY | constants.O_NOFOLLOW);
    try {
      if (inspect) await handle.sync().catch(() => {});
      const directory = `/proc/self/fd/${handle.fd}`;
      for await (const { name } of await opendir(directory)) {
        if (isFull() || depth === DEPTH_MAX) {
          listing.truncated = true;
          return;
        }
        await visit(`${directory}/${name}`, join(path, name), depth + 1).catch(skip);
      }
    } finally {
      await handle.close();
    }
  };
  const skip = ({ code = '' }: NodeJS.ErrnoException) => {
    listing.truncated ||= !REPLACED.includes(code);
  };
  await visit(source, at, 0).catch(skip);
  return listing;
}

/** The container has removed or replaced the file since its directory was read. */
const REPLACED = ['ENOENT', 'ENOTDIR', 'ELOOP'];
