// Calls the streaming decoder of libzstd, which `zstddec` ships as WebAssembly. That package's own
// loop ignores libzstd's errors, so it never ends on damaged data, and it cannot wait for input.
import { ZSTDDecoder } from 'zstddec/stream';

/** The functions of zstd.h. Each pointer is an offset in `memory`. */
interface Libzstd {
  readonly memory: { readonly buffer: ArrayBuffer };
  malloc(bytes: number): number;
  free(pointer: number): void;
  ZSTD_createDCtx(): number;
  ZSTD_freeDCtx(context: number): void;
  /** Returns 0 at the end of a frame, more within a frame, and a negative code for an error. */
  ZSTD_decompressStream(context: number, output: number, input: number): number;
}

/** The size of zstd's largest block. Input and output pass through buffers of this size. */
const BUFFER_BYTES = 128 * 1024;
/** ZSTD_inBuffer and ZSTD_outBuffer are three words: a pointer, a size and a position. */
const STRUCT_BYTES = 12;
const POSITION_AT = 8;
const NO_MEMORY = 'there is not enough memory to decompress zstd data';
/** By their number in zstd_errors.h. */
const ERRORS: Readonly<Record<number, string>> = {
  22: 'the zstd data does not match its checksum',
  64: NO_MEMORY,
};

let loading: Promise<Libzstd> | undefined;

async function load(): Promise<Libzstd> {
  let libzstd: Libzstd | undefined;
  class Loader extends ZSTDDecoder {
    override _init(result: { instance: { exports: unknown } }): void {
      super._init(result);
      libzstd = result.instance.exports as Libzstd;
    }
  }
  await new Loader().init();
  return libzstd!;
}

export const openZstdStream = async () => new ZstdStream(await (loading ??= load()));

class ZstdStream {
  readonly #zstd: Libzstd;
  readonly #context: number;
  /** Each is a struct that is followed by its buffer. */
  readonly #input: number;
  readonly #output: number;
  #isInFrame = false;

  constructor(zstd: Libzstd) {
    this.#zstd = zstd;
    this.#context = zstd.ZSTD_createDCtx();
    this.#input = zstd.malloc(STRUCT_BYTES + BUFFER_BYTES);
    this.#output = zstd.malloc(STRUCT_BYTES + BUFFER_BYTES);
    if (this.#context && this.#input && this.#output) return;
    this.free();
    throw new Error(NO_MEMORY);
  }

  /** Takes the stream in order. It decodes only as far as the caller reads, to bound the memory. */
  *decode(part: Buffer): Generator<Buffer> {
    for (let at = 0; at < part.length; at += BUFFER_BYTES) {
      const bytes = part.copy(this.#memory(), this.#input + STRUCT_BYTES, at, at + BUFFER_BYTES);
      this.#rewind(this.#input, bytes);
      for (let hasMore = true; hasMore;) {
        const piece = this.#nextPiece();
        if (piece.length > 0) yield piece;
        const isCutShort = this.#isInFrame && piece.length === BUFFER_BYTES;
        hasMore = isCutShort || this.#positionOf(this.#input) < bytes;
      }
    }
  }

  end(): void {
    if (this.#isInFrame) throw new Error('the zstd data is truncated');
  }

  /** The garbage collector does not free the memory of WebAssembly. */
  free(): void {
    this.#zstd.ZSTD_freeDCtx(this.#context);
    this.#zstd.free(this.#input);
    this.#zstd.free(this.#output);
  }

  #nextPiece(): Buffer {
    this.#rewind(this.#output, BUFFER_BYTES);
    const result = this.#zstd.ZSTD_decompressStream(this.#context, this.#output, this.#input);
    if (result < 0)
      throw new Error(ERRORS[-result] ?? `the zstd data is damaged (error ${-result})`);
    this.#isInFrame = result > 0;
    const start = this.#output + STRUCT_BYTES;
    return Buffer.from(this.#memory().subarray(start, start + this.#positionOf(this.#output)));
  }

  #rewind(struct: number, bytes: number): void {
    const memory = this.#memory();
    for (const [index, word] of [struct + STRUCT_BYTES, bytes, 0].entries())
      memory.writeUInt32LE(word, struct + 4 * index);
  }

  #positionOf(struct: number): number {
    return this.#memory().readUInt32LE(struct + POSITION_AT);
  }

  /** A view is valid only until the memory grows, which any stream can cause. */
  #memory(): Buffer {
    return Buffer.from(this.#zstd.memory.buffer);
  }
}
