// Lets a backup in a folder reuse parts without reading them all. Each backup records the inode,
// size and times of its parts. A part is trusted while these are unchanged, because no program can
// write to a file and keep its ctime. Disk corruption can, so each backup also rereads some parts.
import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { bytesMaxOf } from '../format/backup-format.ts';
import type { BackupFileReference } from '../format/backup-location.ts';
import { digestOfFile } from '../format/bounded-read.ts';

/**
 * The file in a backup's folder that records which parts were checked. SHA256SUMS does not list it.
 * If it is missing, the next backup reads all parts.
 */
export const CHECKS_FILE = 'checked.json';

/** Every part is read at least once in so many backups. */
const BACKUPS_PER_ROUND = 30;
/**
 * The minimum that each backup rereads. It takes a few hundredths of a second, so a small backup is
 * always read completely.
 */
const READ_BYTES_MIN = 32 * 2 ** 20;
const STATS_AT_ONCE = 64;

export interface PartCheck {
  readonly digest: string;
  readonly bytes: number;
  /** The file's stamp at a time when it had this digest. Empty for a symbolic link. */
  readonly stamp: string;
  /** When the file was last read or written. */
  readonly readMs: number;
}

/** The check of each file, by file name. */
export type PartChecks = ReadonlyMap<string, PartCheck>;

/** Undefined unless it is a regular file. A new or removed hard link changes the stamp, too. */
export async function fileStampOf(path: string) {
  const stats = await lstat(path, { bigint: true }).catch(() => undefined);
  if (!stats?.isFile()) return undefined;
  const { ino, size, mtimeNs, ctimeNs } = stats;
  return { bytes: Number(size), stamp: `${ino} ${size} ${mtimeNs} ${ctimeNs}` };
}

/** True if the stamps differ at most in their change time. */
export const stampsMatch = (one: string, other: string) =>
  one.replace(/\d+$/, '') === other.replace(/\d+$/, '');

export function parseChecks(content: Buffer | undefined): PartChecks {
  try {
    const entries = JSON.parse(content?.toString() ?? '[]') as [string, PartCheck][];
    const isValid = ([file, { bytes, readMs, stamp }]: [string, PartCheck]) =>
      /^volumes\/[^/]+\/[^/]+$/.test(file) &&
      bytes >= 0 &&
      readMs >= 0 &&
      typeof stamp === 'string';
    return new Map(entries.filter(isValid));
  } catch {
    return new Map();
  }
}

/**
 * Serializes the checks. Undefined if the parts are so small that the next backup would read them
 * all anyway.
 */
export const formatChecks = (checks: PartChecks) =>
  bytesOf(checks) > READ_BYTES_MIN ? Buffer.from(JSON.stringify([...checks])) : undefined;

const bytesOf = (checks: PartChecks) =>
  [...checks.values()].reduce((sum, check) => sum + check.bytes, 0);

/** Drops the parts that have not been read for the longest time, so that they are read now. */
function withoutDue(checks: PartChecks): PartChecks {
  let bytesLeft = Math.max(bytesOf(checks) / BACKUPS_PER_ROUND, READ_BYTES_MIN);
  const trusted = new Map(checks);
  for (const [file, { bytes }] of [...checks].toSorted(([, a], [, b]) => a.readMs - b.readMs)) {
    if (bytesLeft <= 0) break;
    bytesLeft -= bytes;
    trusted.delete(file);
  }
  return trusted;
}

/** Returns a function that checks a stored file once, and gives undefined if it is damaged. */
export function partChecker(
  root: string,
  { checksOf, nowMs }: { checksOf: (backup: string) => Promise<PartChecks>; nowMs: () => number },
): (stored: BackupFileReference) => Promise<PartCheck | undefined> {
  const trusted = new Map<string, Promise<PartChecks>>();
  const results = new Map<string, Promise<PartCheck | undefined>>();
  const check = async ({ backup, file, digest }: BackupFileReference) => {
    if (!trusted.has(backup)) trusted.set(backup, checksOf(backup).then(withoutDue));
    const path = join(root, backup, file);
    const known = (await trusted.get(backup))?.get(file);
    const now = await fileStampOf(path);
    if (known?.digest === digest && known.stamp === now?.stamp) return known;
    const found = await digestOfFile(path, bytesMaxOf(file)).catch(() => undefined);
    return found === digest ? { bytes: 0, stamp: '', ...now, digest, readMs: nowMs() } : undefined;
  };
  return (stored) => {
    const key = `${stored.backup}/${stored.file} ${stored.digest}`;
    if (!results.has(key)) results.set(key, check(stored));
    return results.get(key)!;
  };
}

/**
 * Returns the checks for which `isValid` accepts the file's current stamp, updated with that stamp.
 */
export async function withCurrentStamps(
  folder: string,
  checks: PartChecks,
  isValid: (old: string, now: string) => boolean,
): Promise<PartChecks> {
  const valid = new Map<string, PartCheck>();
  const entries = [...checks];
  while (entries.length > 0) {
    const some = entries.splice(0, STATS_AT_ONCE).map(async ([file, check]) => {
      const now = await fileStampOf(join(folder, file));
      if (now && isValid(check.stamp, now.stamp)) valid.set(file, { ...check, ...now });
    });
    await Promise.all(some);
  }
  return valid;
}
