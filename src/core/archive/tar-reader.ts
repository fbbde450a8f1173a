// Reads a tar archive as it arrives: ustar, PAX and GNU forms. What comes after its end is ignored.
import { decodeEntry, typeFlagOf } from './tar-decode.ts';
import {
  BLOCK_BYTES,
  damagedArchiveError,
  isChecksumRight,
  numberField,
  paddingOf,
  WRONG_HEADER,
  type TarEntry,
} from './tar-entry.ts';
import { addPaxRecords, type EntryExtras } from './tar-pax.ts';

export interface TarHandler {
  entry(entry: TarEntry): void;
  /** A part of the last entry's data. */
  data(chunk: Buffer): void;
  /** After the last part; not called for entries without data. */
  dataEnd(): void;
}

/** The size limit of an entry's long names and PAX records, far above that of real archives. */
const EXTRAS_BYTES_MAX = 1024 * 1024;

const LONG_NAMES: Readonly<Record<string, 'path' | 'linkpath'>> = { L: 'path', K: 'linkpath' };

/** Flags of entries that say something about the archive, not about a file. */
const IGNORED = 'gVMX';

export class TarReader {
  readonly #handler: TarHandler;
  /** Bytes of data of the current entry that are still to come. */
  #dataLeft = 0;
  #paddingLeft = 0;
  /** The chunks collected so far of a header block, or of a long name or PAX records. */
  #parts: Buffer[] = [];
  #missing = BLOCK_BYTES;
  #then: (collected: Buffer) => void;
  #extras: EntryExtras = {};
  #extrasBytes = 0;
  #position = 0;
  #sawZeroBlock = false;
  #ended = false;

  constructor(handler: TarHandler) {
    this.#handler = handler;
    this.#then = (block) => this.#header(block);
  }

  /**
   * The number of bytes read or skipped so far. During a call to the handler's `entry`, it is the
   * offset of that entry's data.
   */
  get position(): number {
    return this.#position;
  }

  /** True once the blocks that end the archive have been read. */
  get ended(): boolean {
    return this.#ended;
  }

  /**
   * The number of bytes that skip() would skip: the current entry's data and padding that have not
   * been passed to write() yet.
   */
  get skippable(): number {
    return this.#dataLeft + this.#paddingLeft;
  }

  /** Passes over the rest of the current entry's data, as if it had been written. */
  skip(): void {
    this.#position += this.skippable;
    this.#dataLeft = 0;
    this.#paddingLeft = 0;
  }

  write(chunk: Buffer): void {
    for (let at = 0; at < chunk.length && !this.#ended;) {
      const wanted = this.#dataLeft || this.#paddingLeft || this.#missing;
      const length = Math.min(chunk.length - at, wanted);
      this.#position += length;
      if (this.#dataLeft > 0) this.#data(chunk.subarray(at, at + length));
      else if (this.#paddingLeft > 0) this.#paddingLeft -= length;
      else this.#collect(chunk.subarray(at, at + length));
      at += length;
    }
  }

  /** Call this at the end of the stream. Some writers omit the end marker and the last padding. */
  end(): void {
    const isBetweenEntries =
      this.#dataLeft === 0 && this.#missing === BLOCK_BYTES && this.#extrasBytes === 0;
    if (!this.#ended && !isBetweenEntries) throw damagedArchiveError('the archive is truncated');
  }

  #data(part: Buffer): void {
    this.#dataLeft -= part.length;
    this.#handler.data(part);
    if (this.#dataLeft === 0) this.#handler.dataEnd();
  }

  #collect(part: Buffer): void {
    this.#missing -= part.length;
    if (this.#missing > 0) {
      // The chunk may be a small view of a large buffer that is used again.
      this.#parts.push(Buffer.from(part));
      return;
    }
    const collected = this.#parts.length === 0 ? part : Buffer.concat([...this.#parts, part]);
    const then = this.#then;
    this.#expect(BLOCK_BYTES, (block) => this.#header(block));
    then(collected);
  }

  /** Collects the next `bytes` bytes, and passes them to `then`. */
  #expect(bytes: number, then: (collected: Buffer) => void): void {
    this.#parts = [];
    this.#missing = bytes;
    this.#then = then;
  }

  #header(block: Buffer): void {
    if (block[0] === 0 && block.every((byte) => byte === 0)) {
      this.#ended = this.#sawZeroBlock;
      this.#sawZeroBlock = true;
      return;
    }
    if (this.#sawZeroBlock || !isChecksumRight(block)) {
      throw damagedArchiveError(WRONG_HEADER);
    }
    const flag = typeFlagOf(block);
    const isExtra = flag === 'x' || flag in LONG_NAMES || IGNORED.includes(flag);
    if (isExtra) this.#extra(flag, numberField(block, 124, 12));
    else if (flag === 'S') this.#sparse(Buffer.from(block), []);
    else this.#entry(block);
  }

  #extra(flag: string, size: number): void {
    this.#countExtra(size);
    const take = (content: Buffer) => {
      const data = content.subarray(0, size);
      const name = LONG_NAMES[flag];
      if (flag === 'x') addPaxRecords(this.#extras, data);
      else if (name) this.#extras[name] = data.toString('latin1').replace(/\0.*$/s, '');
      else this.#extrasBytes -= size;
    };
    if (size === 0) take(Buffer.alloc(0));
    else this.#expect(size + paddingOf(size), take);
  }

  #countExtra(bytes: number): void {
    this.#extrasBytes += bytes;
    if (bytes >= 0 && this.#extrasBytes <= EXTRAS_BYTES_MAX) return;
    throw damagedArchiveError(
      'the archive has an entry with more than 1 MiB of names and attributes',
    );
  }

  /** The map of a sparse file (GNU) may continue in blocks after the header. */
  #sparse(header: Buffer, more: readonly Buffer[]): void {
    const last = more.at(-1);
    const goesOn = last ? last[504] !== 0 : header[482] !== 0;
    if (goesOn) {
      this.#countExtra(BLOCK_BYTES);
      this.#expect(BLOCK_BYTES, (block) => this.#sparse(header, [...more, Buffer.from(block)]));
    } else this.#entry(header, more);
  }

  #entry(block: Buffer, sparseBlocks: readonly Buffer[] = []): void {
    const entry = decodeEntry(block, this.#extras, sparseBlocks);
    this.#extras = {};
    this.#extrasBytes = 0;
    this.#dataLeft = entry.size;
    this.#paddingLeft = paddingOf(entry.size);
    this.#handler.entry(entry);
  }
}
