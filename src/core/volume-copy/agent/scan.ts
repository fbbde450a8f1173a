// Lists what is in the volumes, in an order that is the same at both ends of a copy.
import {
  lstatSync,
  opendirSync,
  readdirSync,
  readlinkSync,
  type BigIntStats,
  type PathLike,
} from 'node:fs';
import type { Entry } from './frames.ts';
import { sortedNames } from './spool.ts';
import { absolutePathOf, ignoreVanishedFile, volumeOf } from './volumes.ts';

export interface ScannedEntry extends Entry {
  /** Identifies the file. It is the same for all hard links to that file. */
  readonly inode: string;
  /**
   * A fingerprint of the file's metadata. It changes with each write, because it includes the
   * ctime, which no program can set.
   */
  readonly stamp: string;
  readonly isSparse?: true | undefined;
  readonly hasOtherNames?: true | undefined;
}

export interface ScannedPath {
  readonly path: string;
  readonly found: ScannedEntry;
}

/** Sorts as `scan` does: a directory comes directly before its contents. */
export const scanOrder = ({ path }: { path: string }) => path.replaceAll('/', '\0');

export function* scan(base: string): Generator<ScannedPath, void> {
  /**
   * By inode, the first path of each hard-linked file whose other links have not been visited yet.
   */
  const firstNames = new Map<string, { path: string; namesLeft: number }>();
  const asLink = (path: string, entry: ScannedEntry, names: number): ScannedEntry => {
    const first = firstNames.get(entry.inode);
    if (!first) firstNames.set(entry.inode, { path, namesLeft: names - 1 });
    else if (--first.namesLeft === 0) firstNames.delete(entry.inode);
    return first ? { ...entry, type: 'link', to: first.path } : { ...entry, hasOtherNames: true };
  };
  const look = (path: string): ScannedEntry => {
    const place = absolutePathOf(base, path);
    const stats = lstatSync(place, { bigint: true });
    const entry = entryOf(path, stats);
    if (entry.type === 'symlink') return { ...entry, to: readlinkSync(place, 'latin1') };
    const isLinked = entry.type === 'file' && stats.nlink > 1;
    return isLinked ? asLink(path, entry, Number(stats.nlink)) : entry;
  };
  const open = [{ prefix: '', names: sortedNames(readdirSync(base)) }];
  for (let last = open.at(-1); last; last = open.at(-1)) {
    const { done, value: name } = last.names.next();
    if (done) open.pop();
    // `lost+found` belongs to the file system, and each volume has its own.
    if (done || (name === 'lost+found' && open.length === 2)) continue;
    const path = last.prefix + name;
    const found = ignoreVanishedFile(() => look(path));
    if (found) yield { path, found };
    if (found?.type !== 'directory') continue;
    open.push({ prefix: `${path}/`, names: sortedNames(namesIn(absolutePathOf(base, path))) });
  }
}

/** `readdirSync` would hold all names of a huge directory at once. */
function* namesIn(place: PathLike): Generator<string> {
  // Read names as bytes. On a file system that reports no entry types, Node.js looks up each entry
  // by name, and that needs the name's exact bytes.
  const options = { encoding: 'buffer' as BufferEncoding, bufferSize: 256 };
  const directory = ignoreVanishedFile(() => opendirSync(place, options));
  if (!directory) return;
  try {
    for (;;) {
      const entry = ignoreVanishedFile(() => directory.readSync());
      if (!entry) return;
      yield (entry.name as unknown as Buffer).toString('latin1');
    }
  } finally {
    directory.closeSync();
  }
}

export const inodeOf = (path: string, { ino }: BigIntStats) => `${volumeOf(path)} ${ino}`;

function entryOf(path: string, stats: BigIntStats): ScannedEntry {
  const { mode, uid, gid, mtimeNs, ctimeNs, size, blocks, ino } = stats;
  return {
    type: typeOf(path, stats),
    mode: Number(mode) & 0o7777,
    uid: Number(uid),
    gid: Number(gid),
    mtimeUs: Number(mtimeNs / 1000n),
    size: Number(size),
    inode: inodeOf(path, stats),
    stamp: `${ino} ${mtimeNs} ${ctimeNs - mtimeNs} ${size}`,
    isSparse: blocks * 512n < size || undefined,
  };
}

function typeOf(path: string, stats: BigIntStats): Entry['type'] {
  if (stats.isDirectory()) return 'directory';
  if (!path.includes('/')) return 'raw';
  if (stats.isFile()) return 'file';
  if (stats.isSymbolicLink()) return 'symlink';
  return stats.isSocket() ? 'socket' : 'packed';
}
