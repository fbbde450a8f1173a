// Files are compared block by block, by hashes: only blocks that differ are sent.
import { createCipheriv, randomBytes } from 'node:crypto';
import { constants, lstatSync, openSync, readSync, type PathLike } from 'node:fs';
import type { Entry } from './frames.ts';
import { SAFE_READ_FLAGS } from './volumes.ts';

/**
 * The block size. Larger blocks would send more data for one changed database page, and smaller
 * ones would need more hashes. At this size, the hashes of a terabyte take 200 MB.
 */
export const BLOCK_BYTES = 256 * 1024;
const NONCE = Buffer.alloc(12);

declare const WebAssembly: {
  Memory: new (pages: { initial: number }) => { buffer: ArrayBuffer };
};

const ZEROS = Buffer.alloc(BLOCK_BYTES);

export const isEmpty = (bytes: Buffer) =>
  !bytes[0] && bytes.equals(ZEROS.subarray(0, bytes.length));

export const newHashKey = () => randomBytes(16);

/**
 * Hashes a block with GMAC, which is three times as fast as SHA-256. Speed matters because a member
 * is down while its changed files are read. Two blocks collide with a probability of 2^-114, unless
 * whoever wrote them knows the key or the hashes. Both are private to one copy operation.
 */
export function hashOf(block: Buffer, key: Buffer): string {
  if (isEmpty(block)) return String(block.length);
  const cipher = createCipheriv('aes-128-gcm', key, NONCE).setAAD(block);
  cipher.final();
  return cipher.getAuthTag().toString('base64');
}

/**
 * Block devices bypass the page cache, which may be stale after the application's direct writes.
 */
export function openToRead(place: PathLike, { type }: Entry): number {
  const direct = type === 'raw' && lstatSync(place).isBlockDevice() ? constants.O_DIRECT : 0;
  return openSync(place, SAFE_READ_FLAGS | direct);
}

export type BlockReader = (descriptor: number, size: number | undefined) => Generator<Buffer>;

/**
 * Returns a function that reads a file block by block. Each block is valid only until the next one
 * is read. A file that has become shorter than `size` is padded with zeros. Without `size`, the
 * file is read to its end.
 */
export function blockReader(): BlockReader {
  // Direct reads need page-aligned memory, which Node.js offers only through WebAssembly.
  const buffer = Buffer.from(new WebAssembly.Memory({ initial: BLOCK_BYTES / 65_536 }).buffer);
  return function* (descriptor, size) {
    for (let at = 0; at < (size ?? Infinity); at += BLOCK_BYTES) {
      const wanted = Math.min(BLOCK_BYTES, (size ?? Infinity) - at);
      let length = 0;
      for (let read = 1; read > 0 && length < wanted; length += read) {
        read = readSync(descriptor, buffer, length, wanted - length, at + length);
      }
      if (size !== undefined) yield buffer.fill(0, length, wanted).subarray(0, wanted);
      else if (length > 0) yield buffer.subarray(0, length);
      if (size === undefined && length < wanted) return;
    }
  };
}
