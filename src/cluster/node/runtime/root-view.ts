// Models a container's file system before anything is mounted, as layers of host directories under
// container paths. It maps a container path to its host path, following symbolic links as the
// container would, and creates mount points and files in the writable layers.
import {
  chmodSync,
  chownSync,
  closeSync,
  lstatSync,
  mkdirSync,
  openSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { OrdinalError } from '../../../core/base/errors.ts';

/** The most symlinks to follow in one path, as in the kernel. */
const SYMLINKS_MAX = 40;

export interface Layer {
  /** Container path it covers. */
  readonly at: string;
  /** Host path where changes go; undefined when read-only. */
  readonly writable: string | undefined;
  /** The overlay's lower directories on the host, top first. */
  readonly lowers: readonly string[];
  /** Whether this layer provides a VOLUME of the image. */
  readonly isImageVolume?: boolean;
}

export class RootView {
  readonly #layers: Layer[] = [];
  /** A stat cache. Only this view changes the files while it is in use. */
  readonly #known = new Map<string, Stats | undefined>();

  get layers(): readonly Layer[] {
    return this.#layers;
  }

  /** Later layers cover earlier ones. */
  add(layer: Layer): void {
    this.#layers.push(layer);
  }

  /** Container path without symbolic links; parts that do not exist are taken as they are. */
  resolve(path: string): string {
    let current = '/';
    let links = 0;
    const pending = path.split('/').reverse();
    for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
      if (part === '' || part === '.') continue;
      const next = part === '..' ? dirname(current) : join(current, part);
      const link = this.#stat(next)?.isSymbolicLink() ? this.#readLink(next) : undefined;
      if (link === undefined) {
        current = next;
        continue;
      }
      if (++links > SYMLINKS_MAX) throw failure(`too many symbolic links in ${path}`);
      if (link.startsWith('/')) current = '/';
      pending.push(...link.split('/').reverse());
    }
    return current;
  }

  /** Status of what the container finds at `path` (links followed), or undefined. */
  stat(path: string): Stats | undefined {
    return this.#stat(this.resolve(path));
  }

  /** Host path of the existing file or directory at `path` (links followed), or undefined. */
  hostPath(path: string): string | undefined {
    return this.#locate(this.resolve(path));
  }

  /** Makes sure that `path` (without links) can be mounted on; throws OrdinalError if it can't. */
  ensureMountPoint(path: string, kind: 'directory' | 'file'): void {
    const stat = this.#stat(path);
    if (stat && stat.isDirectory() === (kind === 'directory')) return;
    if (stat) throw failure(`cannot mount a ${kind} on ${path}, which is another type of file`);
    if (kind === 'directory') return this.ensureDirectory(path);
    this.ensureDirectory(dirname(path));
    this.#copyUp(dirname(path));
    const file = this.#writablePath(path);
    closeSync(openSync(file, 'a', 0o644));
    this.#known.delete(file);
  }

  /** Makes the directory `path` (without links) and those above it. */
  ensureDirectory(path: string): void {
    if (this.#stat(path)) return;
    this.ensureDirectory(dirname(path));
    this.#copyUp(dirname(path));
    const directory = this.#writablePath(path);
    mkdirSync(directory, { mode: 0o755 });
    this.#known.delete(directory);
  }

  /**
   * Puts a file at `path`, in place of whatever is there (a link is replaced, not followed). False
   * when the place is read-only.
   */
  placeFile(path: string, content: string): boolean {
    const target = join(this.resolve(dirname(path)), basename(path));
    if (this.#layer(target).writable === undefined) return false;
    this.ensureDirectory(dirname(target));
    this.#copyUp(dirname(target));
    const file = this.#writablePath(target);
    if (this.#status(file)) rmSync(file);
    writeFileSync(file, content, { mode: 0o644 });
    chmodSync(file, 0o644);
    this.#known.delete(file);
    return true;
  }

  /**
   * Creates the directory `path` and its parents in the writable layer, each with the mode that it
   * has in the lower layer.
   */
  #copyUp(path: string): void {
    const layer = this.#layer(path);
    if (path === layer.at || layer.writable === undefined) return;
    this.#copyUp(dirname(path));
    const upper = join(layer.writable, path.slice(layer.at.length));
    if (this.#status(upper)) return;
    const [lower] = mergedPaths(layer.lowers, path.slice(layer.at.length), this.#status);
    if (lower === undefined) return;
    mkdirSync(upper);
    this.#known.delete(upper);
    const stats = statSync(lower);
    chmodSync(upper, stats.mode & 0o7777);
    // Only root can preserve the owner.
    if (process.geteuid?.() === 0) chownIfAllowed(upper, stats);
  }

  #writablePath(path: string): string {
    const { at, writable } = this.#layer(path);
    if (writable === undefined) throw failure(`cannot create ${path}: ${at} is read-only`);
    return join(writable, path.slice(at.length));
  }

  #locate(path: string): string | undefined {
    const { at, writable, lowers } = this.#layer(path);
    const bases = writable === undefined ? lowers : [writable, ...lowers];
    return mergedPaths(bases, path.slice(at.length), this.#status)[0];
  }

  #stat(path: string): Stats | undefined {
    const host = this.#locate(path);
    return host === undefined ? undefined : this.#status(host);
  }

  readonly #status = (path: string): Stats | undefined => {
    if (!this.#known.has(path)) this.#known.set(path, status(path));
    return this.#known.get(path);
  };

  #readLink(path: string): string {
    return readlinkSync(this.#locate(path) ?? path);
  }

  #layer(path: string): Layer {
    const covers = ({ at }: Layer) => at === '/' || path === at || path.startsWith(`${at}/`);
    const layer = this.#layers.findLast(covers);
    if (!layer) throw failure(`no layer covers ${path}`);
    return layer;
  }
}

/**
 * The host paths that an overlay of `bases` shows at `path`, top layer first. The result is either
 * a single file, or all the directories that are merged there.
 */
export function mergedPaths(
  bases: readonly string[],
  path: string,
  statusOf: (path: string) => Stats | undefined = status,
): string[] {
  let found = bases.filter((base) => statusOf(base));
  for (const part of path.split('/').filter((name) => name !== '')) {
    const below: string[] = [];
    for (const base of found) {
      const candidate = join(base, part);
      const stats = statusOf(candidate);
      if (stats === undefined) continue;
      // A whiteout or a non-directory hides all lower layers.
      if (isWhiteout(stats) || (below.length > 0 && !stats.isDirectory())) break;
      below.push(candidate);
      if (!stats.isDirectory()) break;
    }
    found = below;
  }
  return found;
}

function isWhiteout(stats: Stats): boolean {
  return stats.isCharacterDevice() && stats.rdev === 0;
}

function status(path: string): Stats | undefined {
  try {
    // Avoids an exception for a missing file, which would cost more than the stat itself.
    return lstatSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

function chownIfAllowed(path: string, { uid, gid }: Stats): void {
  try {
    chownSync(path, uid, gid);
  } catch {
    // The chown may fail in a user namespace that does not map the owner, which is accepted.
  }
}

function failure(message: string): OrdinalError {
  return new OrdinalError('ORD_CONTAINER_START', message);
}
