// Decompresses an archive in this process. Node.js 20 has no zstd of its own.
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { Compression } from './archive-scripts.ts';
import { ZstdFrames } from './zstd-frames.ts';

/** Four bytes of zstd can stand for 128 KiB of zeros, so small slices bound the memory. */
const SLICE_BYTES = 1024;

export async function* decompress(
  data: AsyncIterable<Buffer>,
  compression: Compression,
): AsyncGenerator<Buffer> {
  // The pipeline passes errors on to the reader of its last stream.
  if (compression === 'gz') return yield* pipeline(Readable.from(data), createGunzip(), () => {});
  const { Decompress } = await import('fzstd');
  const output: Buffer[] = [];
  const stream = new Decompress((piece) => void output.push(Buffer.from(piece)));
  const frames = new ZstdFrames();
  for await (const part of data) {
    frames.check(part);
    for (let at = 0; at < part.length; at += SLICE_BYTES) {
      stream.push(part.subarray(at, at + SLICE_BYTES));
      yield* output.splice(0);
    }
  }
  stream.push(new Uint8Array(), true);
  yield* output;
}
