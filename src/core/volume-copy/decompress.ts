// Decompresses an archive in this process. Node.js 20 has no zstd of its own.
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { Compression } from './archive-scripts.ts';
import { ZstdFrames } from './zstd-frames.ts';

export async function* decompress(
  data: AsyncIterable<Buffer>,
  compression: Compression,
): AsyncGenerator<Buffer> {
  // The pipeline passes errors on to the reader of its last stream.
  if (compression === 'gz') return yield* pipeline(Readable.from(data), createGunzip(), () => {});
  const { openZstdStream } = await import('./zstd-stream.ts');
  const stream = await openZstdStream();
  const frames = new ZstdFrames();
  try {
    for await (const part of data) {
      frames.check(part);
      yield* stream.decode(part);
    }
    stream.end();
  } finally {
    stream.free();
  }
}
