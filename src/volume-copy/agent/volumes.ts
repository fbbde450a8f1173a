// The volumes of a pod that copies, as folders `0`, `1`, … of one directory: what is in them, and
// how it gets to the disk.
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  constants,
  fsyncSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  type BigIntStats,
} from 'node:fs';
import { systemErrorCode } from '../../base/errors.ts';
import type { Entry } from './frames.ts';

export interface Found extends Entry {
  /** The same for all names of a file. */
  readonly inode: string;
  /** Changes with each write: no program can set the time that is in it. */
  readonly stamp: string;
  readonly isSparse: boolean;
}

export const bytesOf = (path: string) => Buffer.from(path, 'latin1');
export const placeOf = (base: string, path: string) =>
  Buffer.concat([Buffer.from(`${base}/`), bytesOf(path)]);
export const volumeOf = (path: string) => path.split('/', 1)[0] ?? '';
export const parentOf = (path: string) => path.slice(0, Math.max(path.lastIndexOf('/'), 0));

/** Undefined: a program that runs has removed or replaced the file meanwhile. */
export function unlessGone<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch (error) {
    if (/^(ENOENT|ENOTDIR|ELOOP|ESTALE)$/.test(systemErrorCode(error) ?? '')) return undefined;
    throw error;
  }
}

/** All that is there, each directory before what is in it. */
export function scan(base: string): Map<string, Found> {
  const found = new Map<string, Found>();
  const firstNames = new Map<string, string>();
  const names = (path: string) =>
    (unlessGone(() => readdirSync(placeOf(base, path), 'latin1')) ?? []).sort();
  const visit = (path: string) => {
    const stats = unlessGone(() => lstatSync(placeOf(base, path), { bigint: true }));
    if (!stats) return;
    const entry = entryOf(path, stats);
    const first = firstNames.get(entry.inode);
    if (entry.type === 'symlink') {
      const to = unlessGone(() => readlinkSync(placeOf(base, path), 'latin1'));
      if (to !== undefined) found.set(path, { ...entry, to });
    } else if (entry.type === 'file' && first !== undefined) {
      found.set(path, { ...entry, type: 'link', to: first });
    } else found.set(path, entry);
    if (entry.type === 'file' && first === undefined) firstNames.set(entry.inode, path);
    if (entry.type !== 'directory') return;
    // That one belongs to the file system, and each has its own.
    const isOwn = (name: string) => name !== 'lost+found' || path.includes('/');
    for (const name of names(path).filter(isOwn)) visit(`${path}/${name}`);
  };
  for (const volume of readdirSync(base).sort()) visit(volume);
  return found;
}

export const inodeOf = (path: string, { ino }: BigIntStats) => `${volumeOf(path)} ${ino}`;

function entryOf(path: string, stats: BigIntStats): Found {
  const { mode, uid, gid, mtimeNs, ctimeNs, size, blocks, ino } = stats;
  return {
    type: typeOf(path, stats),
    mode: Number(mode) & 0o7777,
    uid: Number(uid),
    gid: Number(gid),
    mtimeUs: Number(mtimeNs / 1000n),
    size: Number(size),
    inode: inodeOf(path, stats),
    stamp: `${ino} ${ctimeNs} ${mtimeNs} ${size}`,
    isSparse: blocks * 512n < size,
  };
}

function typeOf(path: string, stats: BigIntStats): Entry['type'] {
  if (stats.isDirectory()) return 'directory';
  if (!path.includes('/')) return 'raw';
  if (stats.isFile()) return 'file';
  if (stats.isSymbolicLink()) return 'symlink';
  return stats.isSocket() ? 'socket' : 'packed';
}

/** With more, one call for the whole file system is faster. */
const SINGLE_FLUSHES_MAX = 500;

export const READ_PLAINLY = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** Returns when these files and directories are on the disk. */
export function flush(base: string, paths: readonly string[]): void {
  if (paths.length > SINGLE_FLUSHES_MAX) {
    const volumes = [...new Set(paths.map(volumeOf))].map((volume) => `${base}/${volume}`);
    execFileSync('sync', ['-f', ...volumes]);
  }
  for (const path of paths) {
    // `sync -f` of a device would flush the file system that has its name.
    if (paths.length > SINGLE_FLUSHES_MAX && path.includes('/')) continue;
    const descriptor = unlessGone(() => openSync(placeOf(base, path), READ_PLAINLY));
    if (descriptor === undefined) continue;
    try {
      fsyncSync(descriptor);
    } catch (error) {
      // Pipes, and file systems that have nothing to flush.
      if (!/^(EINVAL|EROFS)$/.test(systemErrorCode(error) ?? '')) throw error;
    } finally {
      closeSync(descriptor);
    }
  }
}
