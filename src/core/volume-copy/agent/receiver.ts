// The receiver of a copy. It reports the contents of its volumes, and then applies the sender's
// changes.
import {
  chmodSync,
  closeSync,
  constants,
  ftruncateSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
  writeSync,
  type PathLike,
} from 'node:fs';
import { systemErrorCode } from '../../base/errors.ts';
import { blockReader, hashOf, isEmpty, newHashKey, openToRead } from './blocks.ts';
import type { Frame, Message, Send } from './frames.ts';
import { scan } from './scan.ts';
import { inBatches } from './spool.ts';
import { startUnpacking, pathsWithExtendedAttributes, type Unpacking } from './tar.ts';
import {
  BATCH_FILES,
  pathToBuffer,
  flush,
  parentOf,
  absolutePathOf,
  ignoreVanishedFile,
} from './volumes.ts';

const PAGE_BYTES = 4096;
const DIRTY_MAX = 4 * BATCH_FILES;
const OWNER_WRITES = 0o200;

const isRefusal = (error: unknown) =>
  /^(EPERM|EACCES|EINVAL|ENOTSUP)$/.test(systemErrorCode(error) ?? '');

export async function runReceiver(
  frames: AsyncIterable<Frame>,
  { base, send }: { base: string; send: Send },
): Promise<void> {
  await tellWhatIsThere(base, send);
  const receiver = new Receiver(base);
  for await (const frame of frames) {
    if (frame.message.op === 'end') {
      const unowned = receiver.unowned.splice(0);
      const { result } = frame.message;
      await send({ op: 'end', result: unowned.length > 0 ? { ...result, unowned } : result });
    } else await receiver.take(frame);
  }
}

async function tellWhatIsThere(base: string, send: Send): Promise<void> {
  const readBlocks = blockReader();
  const key = newHashKey();
  await send({ op: 'key', key: key.toString('base64') });
  for (const batch of inBatches(scan(base), BATCH_FILES)) {
    const pathsOf = (...types: string[]) =>
      batch.filter(({ found }) => types.includes(found.type)).map(({ path }) => path);
    // Flush the existing files. An interrupted copy may have left them only in the page cache, and
    // the sender will not send them again.
    flush(base, pathsOf('file', 'raw', 'directory'));
    const marked = await pathsWithExtendedAttributes(base, pathsOf('file'));
    for (const { path, found } of batch) {
      const { inode: _inode, stamp: _stamp, ...plain } = found;
      const entry = marked.has(path) ? { ...plain, type: 'packed' as const } : plain;
      const hashes: string[] = [];
      if (entry.type === 'file' || entry.type === 'raw') {
        const descriptor = openToRead(absolutePathOf(base, path), entry);
        const size = entry.type === 'raw' ? undefined : entry.size;
        for (const block of readBlocks(descriptor, size)) hashes.push(hashOf(block, key));
        closeSync(descriptor);
      }
      await send({ op: 'have', path, entry, hashes });
    }
  }
  await send({ op: 'ready' });
}

class Receiver {
  /** The paths whose owner could not be set. */
  readonly unowned: string[] = [];
  readonly #base: string;
  /** Files and directories that are not on the disk yet. */
  readonly #dirty = new Set<string>();
  #descriptor: number | undefined;
  #tar: Unpacking | undefined;

  constructor(base: string) {
    this.#base = base;
  }

  async take({ message, bytes }: Frame): Promise<void> {
    if (message.op === 'block') return this.#write(message, bytes);
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
    if (this.#dirty.size >= DIRTY_MAX) this.#flush();
    if (message.op === 'archive') {
      const { stdin } = (this.#tar ??= startUnpacking(this.#base)).child;
      await new Promise((resolve) => stdin.write(bytes, resolve));
    } else if (message.op === 'unpacked') {
      this.#tar?.child.stdin.end();
      this.unowned.push(...((await this.#tar?.unpacked()) ?? []));
      this.#tar = undefined;
      for (const path of message.paths) this.#touch(path);
    } else if (message.op === 'flush') this.#flush();
    else this.#changeWithAccess(message);
  }

  #flush(): void {
    flush(this.#base, [...this.#dirty]);
    this.#dirty.clear();
  }

  /**
   * Applies a change, and after EACCES makes the affected paths writable and retries. Unlike root,
   * other users need write permission even on their own files. The sender sends the correct modes
   * afterwards.
   */
  #changeWithAccess(message: Message): void {
    try {
      this.#change(message);
    } catch (error) {
      if (systemErrorCode(error) !== 'EACCES' || !('path' in message)) throw error;
      const paths = message.op === 'rename' ? [message.path, message.to] : [message.path];
      for (const path of paths.map(parentOf)) this.#unlock(path);
      if (message.op === 'open') this.#unlock(message.path);
      this.#change(message);
    }
  }

  #unlock(path: string): void {
    const place = absolutePathOf(this.#base, path);
    const stats = ignoreVanishedFile(() => lstatSync(place));
    if (stats && (stats.mode & OWNER_WRITES) === 0) chmodSync(place, stats.mode | OWNER_WRITES);
  }

  #touch(path: string): void {
    this.#dirty.add(path);
    if (path.includes('/')) this.#dirty.add(parentOf(path));
  }

  #change(message: Message): void {
    if (!('path' in message)) return;
    const place = absolutePathOf(this.#base, message.path);
    this.#touch(message.path);
    if (message.op === 'remove') this.#remove(message.path);
    else if (message.op === 'directory') mkdirSync(place, 0o700);
    else if (message.op === 'symlink') symlinkSync(pathToBuffer(message.to), place);
    else if (message.op === 'link') linkSync(absolutePathOf(this.#base, message.to), place);
    else if (message.op === 'stat') this.#setStatIfAllowed(place, message);
    else if (message.op === 'rename') {
      renameSync(place, absolutePathOf(this.#base, message.to));
      this.#touch(message.to);
    } else if (message.op === 'open') {
      const { O_WRONLY, O_CREAT, O_NOFOLLOW } = constants;
      this.#descriptor = openSync(place, O_WRONLY | O_CREAT | O_NOFOLLOW, 0o600);
      if (message.size !== undefined) ftruncateSync(this.#descriptor, message.size);
    }
  }

  /** In some versions of Node.js, `rmSync` fails on names that are not valid UTF-8. */
  #remove(path: string): void {
    const place = absolutePathOf(this.#base, path);
    const stats = ignoreVanishedFile(() => lstatSync(place));
    if (!stats) return;
    if (!stats.isDirectory()) return unlinkSync(place);
    this.#unlock(path);
    for (const name of readdirSync(place, 'latin1')) this.#remove(`${path}/${name}`);
    rmdirSync(place);
  }

  #write({ at, mayHaveHoles }: Extract<Message, { op: 'block' }>, block: Buffer): void {
    const step = mayHaveHoles ? PAGE_BYTES : block.length;
    for (let start = 0; start < block.length; start += step) {
      const part = block.subarray(start, start + step);
      if (mayHaveHoles && isEmpty(part)) continue;
      for (let done = 0; done < part.length;) {
        done += writeSync(this.#descriptor!, part, done, part.length - done, at + start + done);
      }
    }
  }

  /**
   * Sets a file's attributes, but ignores a refusal for the volume's root directory. Some storage
   * does not let even root change that directory.
   */
  #setStatIfAllowed(place: PathLike, message: Extract<Message, { op: 'stat' }>): void {
    try {
      this.#setStat(place, message);
    } catch (error) {
      if (message.path.includes('/') || !isRefusal(error)) throw error;
    }
  }

  /** The owner comes first, because changing it clears the setuid and setgid bits. */
  #setStat(place: PathLike, { path, stat, isSymlink }: Extract<Message, { op: 'stat' }>): void {
    const { uid, gid } = lstatSync(place);
    const self = process.getuid?.();
    // A non-root receiver skips a volume's root directory that it does not own. Usually root owns
    // that directory, and `fsGroup` only makes it writable.
    if (self !== 0 && uid !== self && !path.includes('/')) return;
    try {
      if (uid !== stat.uid || gid !== stat.gid) lchownSync(place, stat.uid, stat.gid);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.unowned.push(path);
    }
    if (!isSymlink) chmodSync(place, stat.mode);
    // Pass the time as a string, because Node.js accepts a time before 1970 only in that form. The
    // added half microsecond prevents rounding down.
    const seconds = String((stat.mtimeUs + Math.sign(stat.mtimeUs % 1e6) / 2) / 1e6);
    lutimesSync(place, seconds, seconds);
  }
}
