// Reads the body of a checkpoint once, from its start to its end, and computes the CRC on the way.
// Reading a large file costs as much as writing it, so unpacking and checking share one pass.
import { open, type FileHandle } from 'node:fs/promises';
import { crc32 } from 'node:zlib';

const CHUNK_BYTES = 2 ** 20;

export interface ByteRange {
  readonly offset: number;
  readonly bytes: number;
}

export class BodyReader {
  readonly #file: FileHandle;
  readonly #bytes: number;
  /**
   * Two reusable buffers: one is filled while the other is read. Allocating new buffers would take
   * longer than computing the CRC.
   */
  readonly #buffers = [Buffer.allocUnsafe(CHUNK_BYTES), Buffer.allocUnsafe(CHUNK_BYTES)];
  #chunk: Buffer = Buffer.alloc(0);
  /** The offset in the file after `#chunk`. */
  #end = 0;
  #next: Promise<Buffer>;
  #crc = 0;

  /** Calls `use` with a reader of the first `bytes` of a file. */
  static async with<T>(
    path: string,
    bytes: number,
    use: (body: BodyReader) => Promise<T>,
  ): Promise<T> {
    const file = await open(path);
    try {
      return await use(new BodyReader(file, bytes));
    } finally {
      await file.close();
    }
  }

  private constructor(file: FileHandle, bytes: number) {
    this.#file = file;
    this.#bytes = bytes;
    this.#next = this.#readAhead();
  }

  /** Reads a few bytes at any offset, without advancing the reader. */
  async peek({ offset, bytes }: ByteRange): Promise<Buffer> {
    const { buffer, bytesRead } = await this.#file.read(Buffer.allocUnsafe(bytes), {
      position: offset,
    });
    return buffer.subarray(0, bytesRead);
  }

  /**
   * Yields the bytes of a part. Parts must be read in file order, and each buffer is valid only
   * until the next one is requested.
   */
  async *read({ offset, bytes }: ByteRange): AsyncIterable<Buffer> {
    for (let at = offset; at < offset + bytes;) {
      while (this.#end <= at) await this.#advance();
      const start = at - (this.#end - this.#chunk.length);
      if (start < 0) throw new Error('the parts of the checkpoint are not in order');
      const piece = this.#chunk.subarray(start, start + (offset + bytes - at));
      yield piece;
      at += piece.length;
    }
  }

  /** Reads the rest of the body, and returns its CRC. */
  async crc(): Promise<number> {
    while (this.#end < this.#bytes) await this.#advance();
    return this.#crc;
  }

  async #advance(): Promise<void> {
    this.#chunk = await this.#next;
    if (this.#chunk.length === 0) throw new Error('the checkpoint ends too early');
    this.#end += this.#chunk.length;
    this.#next = this.#readAhead();
    this.#crc = crc32(this.#chunk, this.#crc);
  }

  #readAhead(): Promise<Buffer> {
    const buffer = this.#buffers.reverse()[0]!;
    const length = Math.min(CHUNK_BYTES, this.#bytes - this.#end);
    const filled = this.#file
      .read(buffer, 0, length, this.#end)
      .then(({ bytesRead }) => buffer.subarray(0, bytesRead));
    // Avoid an unhandled rejection. A read error is thrown later, when the chunk is awaited.
    filled.catch(() => {});
    return filled;
  }
}
