// The end of a copy that writes: it tells what its volumes have, then does as the sender says.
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
} from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { BLOCK_BYTES, blockReader, hashOf, isEmpty, newHashKey, openToRead } from './blocks.ts';
import type { Frame, Message, Send } from './frames.ts';
import { startUnpacking, withAttributes, type Tar } from './tar.ts';
import { bytesOf, flush, parentOf, placeOf, scan, unlessGone } from './volumes.ts';

const PAGE_BYTES = 4096;

export async function runReceiver(
  frames: AsyncIterable<Frame>,
  { base, send }: { base: string; send: Send },
): Promise<void> {
  await tellWhatIsThere(base, send);
  const receiver = new Receiver(base);
  for await (const frame of frames) {
    if (frame.message.op === 'end') await send(frame.message);
    else await receiver.take(frame);
  }
}

async function tellWhatIsThere(base: string, send: Send): Promise<void> {
  const found = scan(base);
  const pathsOf = (...types: string[]) =>
    [...found].filter(([, { type }]) => types.includes(type)).map(([path]) => path);
  // A copy that was broken off has left them in the cache, and they will not be sent again.
  flush(base, pathsOf('file', 'raw', 'directory'));
  const marked = await withAttributes(base, pathsOf('file'));
  const [readBlocks, key] = [blockReader(), newHashKey()];
  await send({ op: 'key', key: key.toString('base64') });
  for (const [path, { inode: _inode, stamp: _stamp, isSparse: _isSparse, ...plain }] of found) {
    const entry = marked.has(path) ? { ...plain, type: 'packed' as const } : plain;
    const hashes: string[] = [];
    if (entry.type === 'file' || entry.type === 'raw') {
      const descriptor = openToRead(placeOf(base, path));
      const size = entry.type === 'raw' ? undefined : entry.size;
      for (const block of readBlocks(descriptor, size)) hashes.push(hashOf(block, key));
      closeSync(descriptor);
    }
    await send({ op: 'have', path, entry, hashes });
  }
  await send({ op: 'ready' });
}

class Receiver {
  readonly #base: string;
  /** Files and directories that are not on the disk yet. */
  readonly #dirty = new Set<string>();
  #descriptor: number | undefined;
  #tar: Tar | undefined;

  constructor(base: string) {
    this.#base = base;
  }

  async take({ message, bytes }: Frame): Promise<void> {
    if (message.op === 'block') return this.#write(message, bytes);
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
    if (message.op === 'archive') {
      const { stdin } = (this.#tar ??= startUnpacking(this.#base)).child;
      await new Promise((resolve) => stdin.write(bytes, resolve));
    } else if (message.op === 'unpacked') {
      this.#tar?.child.stdin.end();
      await this.#tar?.ended(0);
      this.#tar = undefined;
      for (const path of message.paths) this.#touch(path);
    } else if (message.op === 'flush') {
      const isFlushable = (path: string) => {
        const stats = unlessGone(() => lstatSync(placeOf(this.#base, path)));
        return !path.includes('/') || stats?.isFile() || stats?.isDirectory();
      };
      flush(this.#base, [...this.#dirty].filter(isFlushable));
      this.#dirty.clear();
    } else this.#change(message);
  }

  #touch(path: string): void {
    this.#dirty.add(path);
    if (path.includes('/')) this.#dirty.add(parentOf(path));
  }

  #change(message: Message): void {
    if (!('path' in message)) return;
    const place = placeOf(this.#base, message.path);
    this.#touch(message.path);
    if (message.op === 'remove') this.#remove(message.path);
    else if (message.op === 'directory') mkdirSync(place, 0o700);
    else if (message.op === 'symlink') symlinkSync(bytesOf(message.to), place);
    else if (message.op === 'link') linkSync(placeOf(this.#base, message.to), place);
    else if (message.op === 'stat') setStat(place, message);
    else if (message.op === 'rename') {
      renameSync(place, placeOf(this.#base, message.to));
      this.#touch(message.to);
    } else if (message.op === 'open') {
      const { O_WRONLY, O_CREAT, O_NOFOLLOW } = constants;
      this.#descriptor = openSync(place, O_WRONLY | O_CREAT | O_NOFOLLOW, 0o600);
      if (message.size !== undefined) ftruncateSync(this.#descriptor, message.size);
    }
  }

  /** `rmSync` of some versions of Node.js stumbles over names that are no UTF-8. */
  #remove(path: string): void {
    const place = placeOf(this.#base, path);
    const stats = unlessGone(() => lstatSync(place));
    if (!stats) return;
    if (!stats.isDirectory()) return unlinkSync(place);
    for (const name of readdirSync(place, 'latin1')) this.#remove(`${path}/${name}`);
    rmdirSync(place);
  }

  #write({ at, mayHaveHoles }: Extract<Message, { op: 'block' }>, packed: Buffer): void {
    const block = brotliDecompressSync(packed, { chunkSize: BLOCK_BYTES + 1 });
    const step = mayHaveHoles ? PAGE_BYTES : block.length;
    for (let start = 0; start < block.length; start += step) {
      const part = block.subarray(start, start + step);
      if (mayHaveHoles && isEmpty(part)) continue;
      for (let done = 0; done < part.length;) {
        done += writeSync(this.#descriptor!, part, done, part.length - done, at + start + done);
      }
    }
  }
}

/** The owner first: a new one takes the bits `s` from the mode. */
function setStat(place: Buffer, { stat, isSymlink }: Extract<Message, { op: 'stat' }>): void {
  const { uid, gid } = lstatSync(place);
  if (uid !== stat.uid || gid !== stat.gid) lchownSync(place, stat.uid, stat.gid);
  if (!isSymlink) chmodSync(place, stat.mode);
  // As text it may be before 1970; the half is against being cut off.
  const seconds = String((stat.mtimeUs + Math.sign(stat.mtimeUs % 1e6) / 2) / 1e6);
  lutimesSync(place, seconds, seconds);
}
