// A cache that all clusters of a user share: `ordinal/` in the XDG cache directory. Its content can
// be regenerated, so an unusable cache is not an error.
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { windowsAppDataFolder } from './data-directory.ts';
import { isOwnedBySudoCaller, rootHomeDirectory } from './sudo-caller.ts';

/** Each file ends with a checksum, because a host crash can corrupt it. */
const CHECKSUM_BYTES = 4;
const OTHERS_MAY_WRITE = 0o022;
/**
 * The maximum number of cache files. Each build has its own files, and this is enough for all
 * commands of two releases.
 */
const FILES_MAX = 64;

/** Undefined for a user without a home directory. */
export function cacheDirectory(): string | undefined {
  const xdg = process.env['XDG_CACHE_HOME'] ?? '';
  if (isAbsolute(xdg) && !isOwnedBySudoCaller(xdg)) return join(xdg, 'ordinal');
  const local = windowsAppDataFolder(process.env);
  if (local !== undefined) return join(local, 'ordinal.cache');
  try {
    const home = isOwnedBySudoCaller(homedir()) ? rootHomeDirectory() : homedir();
    return isAbsolute(home) ? join(home, '.cache', 'ordinal') : undefined;
  } catch {
    return undefined; // the user has no passwd entry
  }
}

/**
 * Returns undefined if the file is missing, corrupt or writable by other users (`sudo` may keep
 * HOME).
 */
export function readCache(name: string): Buffer | undefined {
  const folder = cacheDirectory();
  if (folder === undefined) return undefined;
  let file: number | undefined;
  try {
    file = openSync(join(folder, name), 'r');
    const { uid, mode } = fstatSync(file);
    const isOurs = uid === process.geteuid?.() && (mode & OTHERS_MAY_WRITE) === 0;
    // Windows has no POSIX owners or modes, and a profile is private to its user.
    if (!isOurs && process.platform !== 'win32') return undefined;
    const bytes = readFileSync(file);
    const content = bytes.subarray(0, -CHECKSUM_BYTES);
    return bytes.readUInt32LE(content.length) === crc32(content) ? content : undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Replaces the file atomically, and evicts the oldest files if there are too many. */
export function writeCache(name: string, content: Uint8Array | string): void {
  const folder = cacheDirectory();
  if (folder === undefined) return;
  const staging = join(folder, `${name}.${process.pid}.new`);
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(content));
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(staging, Buffer.concat([Buffer.from(content), checksum]), { mode: 0o600 });
    renameSync(staging, join(folder, name));
    removeOldest(folder);
  } catch {
    remove(staging);
  }
}

export function removeCache(name: string): void {
  const folder = cacheDirectory();
  if (folder !== undefined) remove(join(folder, name));
}

function remove(path: string): void {
  try {
    rmSync(path, { force: true });
  } catch {
    // The cache folder is unavailable too.
  }
}

function removeOldest(folder: string): void {
  // Only files are evicted. The folders belong to `ordinal envtest`, and tests may be using them.
  const entries = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile());
  const files = entries.map(({ name }) => {
    const path = join(folder, name);
    return { path, writtenMs: statSync(path).mtimeMs };
  });
  const byAge = files.sort((a, b) => b.writtenMs - a.writtenMs);
  for (const { path } of byAge.slice(FILES_MAX)) rmSync(path, { force: true });
}
