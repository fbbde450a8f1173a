// Cuts a stream into parts at content-defined boundaries. Unchanged data gives the same parts as in
// the last backup, even if earlier data has grown.

/**
 * The size range of a part. Parts must fit in memory and in one request, without being so small
 * that a backup has too many.
 */
const PART_BYTES_MIN = 2 * 2 ** 20;
const PART_BYTES_MAX = 16 * 2 ** 20;
/** The hash has zeros in these bits once in 2 MiB on average. */
const CUT_MASK = (2 ** 21 - 1) << 11;

/** The table of the Gear hash. Any well-mixed numbers work, but they must never change. */
const GEAR = Int32Array.from({ length: 256 }, (_, byte) => {
  let mixed = Math.imul(byte + 1, 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b);
  return mixed ^ (mixed >>> 13);
});

export class PartCutter {
  #pieces: Buffer[] = [];
  #length = 0;
  /** A rolling hash of the last 32 bytes. */
  #hash = 0;

  /** The parts that are finished with this piece. */
  push(piece: Buffer): Buffer[] {
    const parts: Buffer[] = [];
    let rest = piece;
    for (let end = this.#cut(rest); end > 0; end = this.#cut(rest)) {
      this.#pieces.push(rest.subarray(0, end));
      parts.push(...this.end());
      rest = rest.subarray(end);
    }
    if (rest.length > 0) this.#pieces.push(rest);
    return parts;
  }

  /** Returns the remaining parts at the end of the stream. */
  end(): Buffer[] {
    const parts = this.#pieces.length === 0 ? [] : [Buffer.concat(this.#pieces)];
    this.#pieces = [];
    this.#length = 0;
    this.#hash = 0;
    return parts;
  }

  /** Where the part ends in the piece, or 0 if it continues in the next one. */
  #cut(piece: Buffer): number {
    const skipped = Math.min(Math.max(PART_BYTES_MIN - this.#length, 0), piece.length);
    const limit = Math.min(PART_BYTES_MAX - this.#length, piece.length);
    let hash = this.#hash;
    for (let at = skipped; at < limit; at++) {
      hash = ((hash << 1) + (GEAR[piece[at] ?? 0] ?? 0)) | 0;
      if ((hash & CUT_MASK) === 0) return at + 1;
    }
    if (this.#length + limit === PART_BYTES_MAX) return limit;
    this.#hash = hash;
    this.#length += piece.length;
    return 0;
  }
}
