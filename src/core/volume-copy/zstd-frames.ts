// Follows the frames of a zstd stream (RFC 8878). A decoder allocates the window that a frame's
// header asks for, so six bytes could otherwise cost gigabytes of memory.
import { OrdinalError } from '../base/errors.ts';

const MAGIC = 0xfd2fb528;
/**
 * The largest window that we accept, which is the size that the RFC recommends every decoder to
 * support. Our own archives need 512 KiB.
 */
const WINDOW_BYTES_MAX = 8 * 2 ** 20;
const BLOCK_BYTES_MAX = 128 * 1024;
const RUN_LENGTH_BLOCK = 1;

export class ZstdFrames {
  /** The start of a header that continues in the next piece. */
  #rest: Buffer = Buffer.alloc(0);
  #skippedBytes = 0;
  #isInFrame = false;
  #checksumBytes = 0;

  /** Takes the stream in order. Throws OrdinalError `ORD_VOLUME_DATA`. */
  check(piece: Buffer): void {
    const bytes = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
    let at = this.#skippedBytes;
    while (at < bytes.length) {
      const head = bytes.subarray(at);
      const length = this.#isInFrame ? this.#block(head) : this.#frameHeader(head);
      if (length === undefined) break;
      at += length;
    }
    this.#rest = bytes.subarray(at);
    this.#skippedBytes = Math.max(at - bytes.length, 0);
  }

  /** Returns the header's length, or undefined if it is incomplete. */
  #frameHeader(bytes: Buffer): number | undefined {
    if (bytes.length < 6) return undefined;
    if (bytes.readUInt32LE(0) !== MAGIC) throw refusal('is not in the zstd format');
    const flags = bytes.readUInt8(4);
    const hasWindow = (flags & 0x20) === 0;
    const sizeBytes = [hasWindow ? 0 : 1, 2, 4, 8][flags >> 6] ?? 0;
    const sizeAt = 5 + Number(hasWindow) + ([0, 1, 2, 4][flags & 3] ?? 0);
    if (bytes.length < sizeAt + sizeBytes) return undefined;
    const windowBytes = hasWindow
      ? 2 ** (10 + (bytes.readUInt8(5) >> 3)) * (1 + (bytes.readUInt8(5) & 7) / 8)
      : bytes.subarray(sizeAt, sizeAt + sizeBytes).reduceRight((sum, byte) => sum * 256 + byte, 0);
    if (windowBytes > WINDOW_BYTES_MAX) throw refusal('needs a zstd window of more than 8 MiB');
    this.#checksumBytes = flags & 4;
    this.#isInFrame = true;
    return sizeAt + sizeBytes;
  }

  #block(bytes: Buffer): number | undefined {
    if (bytes.length < 3) return undefined;
    const header = bytes.readUIntLE(0, 3);
    if (header >> 3 > BLOCK_BYTES_MAX) throw refusal('has a zstd block of more than 128 KiB');
    const length = 3 + (((header >> 1) & 3) === RUN_LENGTH_BLOCK ? 1 : header >> 3);
    this.#isInFrame = (header & 1) === 0;
    return this.#isInFrame ? length : length + this.#checksumBytes;
  }
}

const refusal = (reason: string) =>
  new OrdinalError('ORD_VOLUME_DATA', `the archive of a volume ${reason}`);
