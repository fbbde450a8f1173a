// Lists what is in the volumes, in an order that is the same at both ends of a copy.
import { lstatSync, opendirSync, readdirSync, readlinkSync, type BigIntStats } from 'node:fs';
import type { Entry } from './frames.ts';
import { sortedNames } from './spool.ts';
import { absolutePathOf, ignoreVanishedFile, volumeOf } from './volumes.ts';

export interface ScannedEntry extends Entry {
  readonly path: string;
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

/** Sorts as `scan` does: a directory comes directly before its contents. */
export const scanOrder = ({ path }: { path: string }) => path.replaceAll('/', '\0');

export function* scan(base: string): Generator<ScannedEntry, void> {
  /**
   * By inode, the first path of each hard-linked file whose other links have not been visited yet.
   */
  const firstNames = new Map<string, { path: string; namesLeft: number }>();
  const asLink = (entry: ScannedEntry, names: number): ScannedEntry => {
    const first = firstNames.get(entry.inode);
    if (!first) firstNames.set(entry.inode, { path: entry.path, namesLeft: names - 1 });
    else if (--first.namesLeft === 0) firstNames.delete(entry.inode);
    return first ? { ...entry, type: 'link', to: first.path } : { ...entry, hasOtherNames: true };
  };
  function* visit(path: string): Generator<ScannedEntry, void> {
    const place = absolutePathOf(base, path);
    const stats = ignoreVanishedFile(() => lstatSync(place, { bigint: true }));
    if (!stats) return;
    const entry = entryOf(path, stats);
    if (entry.type === 'symlink') {
      const to = ignoreVanishedFile(() => readlinkSync(place, 'latin1'));
      if (to !== undefined) yield { ...entry, to };
    } else if (entry.type === 'file' && stats.nlink > 1) yield asLink(entry, Number(stats.nlink));
    else yield entry;
    if (entry.type !== 'directory') return;
    for (const name of sortedNames(namesIn(place))) {
      // `lost+found` belongs to the file system, and each volume has its own.
      if (name !== 'lost+found' || path.includes('/')) yield* visit(`${path}/${name}`);
    }
  }
  for (const volume of readdirSync(base).sort()) yield* visit(volume);
}

/** `readdirSync` would hold all names of a huge directory at once. */
function* namesIn(place: Buffer): Generator<string> {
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
    path,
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
