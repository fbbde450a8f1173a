// Compares the volumes of the sender with what the receiver has.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { STORAGE_ENTRIES } from '../../volume-guard/plan/storage-entries.ts';
import type { Entry, Stat } from './frames.ts';
import { scan, scanOrder, type ScannedEntry, type ScannedPath } from './scan.ts';
import { joinSorted, Spool } from './spool.ts';
import { absolutePathOf } from './volumes.ts';

/** The receiver's entry at a path. `stamp` and `inode` are those of the source file. */
export interface SentEntry
  extends Entry, Partial<Pick<ScannedEntry, 'inode' | 'stamp' | 'hasOtherNames'>> {
  readonly hashes?: readonly string[] | undefined;
  /**
   * True if the stamp is reliable, meaning that an unchanged stamp proves that the file has not
   * changed since it was sent.
   */
  readonly isSure?: true | undefined;
}

export interface ComparisonRow {
  readonly path: string;
  readonly sent?: SentEntry | undefined;
  /** The sender's entry for the path. Present only if the path still has to be sent. */
  readonly found?: ScannedEntry | undefined;
  /** When the file's current stamp was first seen. */
  readonly sinceMs?: number | undefined;
}

export interface Comparison {
  /** One for each path in the volumes. */
  readonly rows: Spool<ComparisonRow>;
  /** Paths that only the receiver has. */
  readonly gone: Spool<string>;
  readonly renames: readonly {
    readonly from: string;
    readonly to: string;
    readonly sent: SentEntry;
  }[];
  /**
   * A digest of all paths and stamps. `fileStampsDigest` returns the same digest as long as no file
   * changes.
   */
  readonly stamps: string;
  /** True if the receiver is known to have exactly these files already. */
  readonly isInSync: boolean;
}

/**
 * Rename detection is limited by file size and count. Renamed files that are smaller, or that
 * exceed `RENAMES_MAX`, are sent again.
 */
const RENAMED_BYTES_MIN = 64 * 1024;
const RENAMES_MAX = 50_000;

/**
 * Lists the files to copy. Sockets are skipped, because the program that listens on one recreates
 * it.
 */
function* copiedFiles(base: string): Generator<ScannedPath, void> {
  for (const entry of scan(base)) if (entry.found.type !== 'socket') yield entry;
}

export function fileStampsDigest(base: string): string {
  const stamps = createHash('sha256');
  for (const { path, found } of copiedFiles(base)) stamps.update(`${path}\0${found.stamp}\0`);
  return stamps.digest('hex');
}

export const hasSameStat = (a: Stat, b: Stat) =>
  a.mode === b.mode && a.uid === b.uid && a.gid === b.gid && a.mtimeUs === b.mtimeUs;

/**
 * The mode and the owner that were sent may be from the same tick of the file system's clock as the
 * stamp. A change later in that tick keeps the stamp, so they are compared too.
 */
const isUnchanged = (sent: SentEntry, found: ScannedEntry) =>
  sent.isSure && sent.stamp === found.stamp && sent.to === found.to && hasSameStat(sent, found);

export function compare(
  base: string,
  before: Spool<ComparisonRow>,
  nowMs: () => number,
): Comparison {
  const rows = new Spool<ComparisonRow>();
  const gone = new Spool<string>();
  const stamps = createHash('sha256');
  const oldNames = new Map<string, [string, SentEntry]>();
  const newNames = new Map<string, string>();
  let isInSync = true;
  const isWorthRenaming = ({ type, size }: Entry) => type === 'file' && size >= RENAMED_BYTES_MIN;
  for (const [entry, row] of joinSorted([copiedFiles(base), before.drain()], scanOrder)) {
    const sent = row?.sent;
    const isSameFile = entry?.found.type === 'file' && entry.found.inode === sent?.inode;
    if (row && sent?.inode && !isSameFile && isWorthRenaming(sent) && oldNames.size < RENAMES_MAX) {
      oldNames.set(sent.inode, [row.path, sent]);
    }
    if (!entry) {
      // Entries that the receiver's storage system has created, such as `.snapshot`, are not
      // removed, unless the sender's volume has a top-level entry of the same name.
      const top = row.path.split('/', 2);
      const isOfStorage =
        STORAGE_ENTRIES.includes(top[1] ?? '') && !existsSync(absolutePathOf(base, top.join('/')));
      if (sent && !isOfStorage) gone.push(row.path);
      isInSync = false;
      continue;
    }
    const { path, found } = entry;
    stamps.update(`${path}\0${found.stamp}\0`);
    if (sent && isUnchanged(sent, found)) {
      rows.push({ path, sent });
      continue;
    }
    isInSync = false;
    const sinceMs = (row?.found ?? sent)?.stamp === found.stamp ? row?.sinceMs : undefined;
    rows.push({ path, sent, found, sinceMs: sinceMs ?? Math.ceil(nowMs()) });
    if (!isSameFile && isWorthRenaming(found) && newNames.size < RENAMES_MAX) {
      newNames.set(found.inode, path);
    }
  }
  const renames = [...oldNames].flatMap(([inode, [from, sent]]) => {
    const to = newNames.get(inode);
    return to === undefined ? [] : { from, to, sent };
  });
  return { rows, gone, renames, stamps: stamps.digest('hex'), isInSync };
}
