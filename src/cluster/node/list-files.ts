// Lists the regular files below a directory to which a container writes. Symlinks are never
// followed, even if the container replaces a directory with a symlink during the listing.
import { closeSync, constants, lstatSync, opendirSync, openSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { WrittenFile } from '../../core/api/ordinal/written-files.ts';

/** The most files to list, which keeps the response below about a megabyte. */
const FILES_MAX = 5000;
/**
 * Limits the visited entries to this multiple of the file limit, so that the walk also ends in a
 * tree of only directories and links.
 */
const ENTRIES_PER_FILE = 4;
/** The maximum directory depth, because each level keeps two descriptors open. */
const DEPTH_MAX = 40;
/**
 * The walk uses synchronous calls, which are several times faster, and yields to the event loop
 * after this many entries.
 */
const ENTRIES_PER_TURN = 500;

type ListedFile = Omit<WrittenFile, 'storage' | 'volume'>;

/** Is called with a file's path on the host, and may return more facts about the file. */
export type FileInspector = (
  file: string,
  size: number,
) => Promise<Pick<ListedFile, 'sqlite'>> | undefined;

export interface FileListing {
  readonly files: ListedFile[];
  truncated: boolean;
}

interface ListOptions {
  /** The path of the directory in the container. */
  readonly at: string;
  /** The paths in the container to leave out. */
  readonly hidden: ReadonlySet<string>;
  readonly inspect?: FileInspector | undefined;
  readonly filesMax?: number;
}

export async function listFiles(
  source: string,
  { at, hidden, inspect, filesMax = FILES_MAX }: ListOptions,
): Promise<FileListing> {
  const listing: FileListing = { files: [], truncated: false };
  let entries = 0;
  const isFull = () => entries >= ENTRIES_PER_FILE * filesMax || listing.files.length >= filesMax;
  const visit = async (file: string, path: string, depth: number): Promise<void> => {
    if (hidden.has(path)) return;
    if (++entries % ENTRIES_PER_TURN === 0) await nextTurn();
    const stats = lstatSync(file);
    if (stats.isFile()) {
      const facts = factsOf(path, stats);
      const more = inspect?.(file, stats.size);
      listing.files.push(more ? { ...facts, ...(await more) } : facts);
    }
    if (!stats.isDirectory()) return;
    const descriptor = openSync(file, constants.O_DIRECTORY | constants.O_NOFOLLOW);
    try {
      const directory = `/proc/self/fd/${descriptor}`;
      for (const name of namesIn(directory)) {
        if (isFull() || depth === DEPTH_MAX) {
          listing.truncated = true;
          return;
        }
        await visit(`${directory}/${name}`, join(path, name), depth + 1).catch(skip);
      }
    } finally {
      closeSync(descriptor);
    }
  };
  const skip = ({ code = '' }: NodeJS.ErrnoException) => {
    listing.truncated ||= !REPLACED.includes(code);
  };
  await visit(source, at, 0).catch(skip);
  return listing;
}

/**
 * The error codes that mean that the container has removed or replaced a file since its directory
 * was read.
 */
const REPLACED = ['ENOENT', 'ENOTDIR', 'ELOOP'];

const factsOf = (path: string, { size, mode, mtimeMs, birthtimeMs }: Stats): ListedFile => ({
  path,
  size,
  mode: mode & 0o7777,
  modifiedMs: Math.round(mtimeMs),
  createdMs: Math.round(birthtimeMs) || undefined,
});

function* namesIn(path: string): Generator<string> {
  const directory = opendirSync(path, { bufferSize: ENTRIES_PER_TURN });
  try {
    for (let entry; (entry = directory.readSync());) yield entry.name;
  } finally {
    directory.closeSync();
  }
}
