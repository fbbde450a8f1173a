// Files are compared block by block, by hashes: only blocks that differ are sent.
import { createCipheriv, randomBytes } from 'node:crypto';
import { constants, lstatSync, openSync, readSync } from 'node:fs';
import { READ_PLAINLY } from './volumes.ts';

/** A changed page of a database costs so much; the hashes of a terabyte take 200 MB. */
export const BLOCK_BYTES = 256 * 1024;
const NONCE = Buffer.alloc(12);

declare const WebAssembly: {
  Memory: new (pages: { initial: number }) => { buffer: ArrayBuffer };
};

const ZEROS = Buffer.alloc(BLOCK_BYTES);

export const isEmpty = (bytes: Buffer) => bytes.equals(ZEROS.subarray(0, bytes.length));

export const newHashKey = () => randomBytes(16);

/**
 * GMAC, three times as fast as SHA-256, and a member is down while its changed files are read. Two
 * blocks have the same one in 2^114 cases, unless their writer knows key or hashes: those stay in
 * one copy.
 */
export function hashOf(block: Buffer, key: Buffer): string {
  if (isEmpty(block)) return String(block.length);
  const cipher = createCipheriv('aes-128-gcm', key, NONCE).setAAD(block);
  cipher.final();
  return cipher.getAuthTag().toString('base64');
}

/** A device is read past the cache, which need not know what its program has written directly. */
export function openToRead(place: Buffer): number {
  const direct = lstatSync(place).isBlockDevice() ? constants.O_DIRECT : 0;
  return openSync(place, READ_PLAINLY | direct);
}

export type BlockReader = (descriptor: number, size: number | undefined) => Generator<Buffer>;

/**
 * Each block is good until the next one is read. A file that has become shorter than `size` is
 * filled up with zeros; without a size it is read to its end.
 */
export function blockReader(): BlockReader {
  // The only memory of Node.js that begins at a page, as direct reads need it.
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
