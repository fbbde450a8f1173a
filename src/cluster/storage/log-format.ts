// The binary format of a store's log. The log consists of segment files, which hold one frame for
// each commit group. An incomplete frame counts as not written. Field sizes are in bytes:
//
//   segment:  magic 4 | format 4 | mark 8 | number 6 | sequence before 6 | crc 4
//   frame:    mark 8 | crc 4 | body length 4 | sequence 6 | body
//   body:     revision 6 | compacted revision 6 | record count 6 | count of forgotten 4 |
//             forgotten revisions, 6 each | records
//   record:   type 1 | revision 6 | created at 6 | key length 2 | value length 4 | key | value
//
// Numbers are unsigned and big-endian. A frame's crc covers its bytes after the crc. The mark is a
// random value that clients never see, so they cannot store a value that looks like a frame.
import { crc32 } from 'node:zlib';
import type { StoreHead, StoreRecord } from './store-engine.ts';
import { StoreFormatError } from './store-errors.ts';

/**
 * The version of the log format. Raise it when older releases can no longer read what is written.
 * Format 1 is described in legacy-file.ts.
 */
export const FORMAT_VERSION = 2;

const MAGIC = 'ORDS';
const TYPES = ['put', 'delete'] as const;
export const FRAME_MARKER_BYTES = 8;
export const SEGMENT_HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = FRAME_MARKER_BYTES + 14;
const BODY_HEADER_BYTES = 22;
const RECORD_HEADER_BYTES = 19;
export const REVISION_BYTES = 6;
/** The size of a frame without records or forgotten revisions. */
export const FRAME_BYTES_MIN = FRAME_HEADER_BYTES + BODY_HEADER_BYTES;

/** The store's random mark, and the segment's position in the log. */
export interface SegmentHeader {
  readonly mark: Buffer;
  readonly number: number;
  /** Sequence of the last frame in the segment before. */
  readonly sequenceBefore: number;
}

export interface Frame {
  /** The frame's sequence number, which is one higher than that of the previous frame. */
  readonly sequence: number;
  readonly head: StoreHead;
  readonly records: readonly StoreRecord[];
  /** The revisions of the records that are no longer needed, from this frame or earlier ones. */
  readonly forgotten: readonly number[];
}

export function encodeSegmentHeader({ mark, number, sequenceBefore }: SegmentHeader): Buffer {
  const bytes = Buffer.alloc(SEGMENT_HEADER_BYTES);
  bytes.write(MAGIC, 0);
  bytes.writeUInt32BE(FORMAT_VERSION, 4);
  mark.copy(bytes, 8);
  bytes.writeUIntBE(number, 16, 6);
  bytes.writeUIntBE(sequenceBefore, 22, 6);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 28)), 28);
  return bytes;
}

/** Returns undefined for an invalid header. Throws StoreFormatError for another format version. */
export function decodeSegmentHeader(path: string, bytes: Buffer): SegmentHeader | undefined {
  if (bytes.length < SEGMENT_HEADER_BYTES || bytes.toString('latin1', 0, 4) !== MAGIC) {
    return undefined;
  }
  if (bytes.readUInt32BE(28) !== crc32(bytes.subarray(0, 28))) return undefined;
  const format = bytes.readUInt32BE(4);
  if (format !== FORMAT_VERSION) throw new StoreFormatError(path, format, FORMAT_VERSION);
  return {
    mark: Buffer.from(bytes.subarray(8, 16)),
    number: bytes.readUIntBE(16, 6),
    sequenceBefore: bytes.readUIntBE(22, 6),
  };
}

/** The encoded size of a record. */
export function recordBytes({ entry: { key, value } }: StoreRecord): number {
  return RECORD_HEADER_BYTES + Buffer.byteLength(key) + value.length;
}

/** The size of a frame without its records. */
function overheadBytes(forgotten: readonly number[]): number {
  return FRAME_BYTES_MIN + forgotten.length * REVISION_BYTES;
}

export function frameBytes({ records, forgotten }: Omit<Frame, 'sequence'>): number {
  return records.reduce((sum, record) => sum + recordBytes(record), overheadBytes(forgotten));
}

/** The largest buffer that is reused for the next frame. */
const KEPT_BYTES_MAX = 1024 * 1024;
/**
 * The largest value that is copied into the frame buffer. Longer values are written from their own
 * buffers.
 */
const COPIED_BYTES_MAX = 64 * 1024;

/** Encodes frames into a reused buffer, because allocation is expensive. */
export class FrameEncoder {
  readonly #mark: Buffer;
  #memory = Buffer.alloc(0);

  constructor(mark: Buffer) {
    this.#mark = mark;
  }

  /** Encodes a frame as a list of buffers, which are valid until the next call. */
  encode({ sequence, head, records, forgotten }: Frame): Buffer[] {
    const copied = records.reduce((sum, record) => sum + copiedBytes(record), 0);
    const start = FRAME_HEADER_BYTES + BODY_HEADER_BYTES;
    const memory = this.#memoryFor(overheadBytes(forgotten) + copied);
    this.#mark.copy(memory);
    memory.writeUIntBE(sequence, 16, 6);
    memory.writeUIntBE(head.revision, 22, 6);
    memory.writeUIntBE(head.compactedRevision, 28, 6);
    memory.writeUIntBE(head.recordCount, 34, 6);
    memory.writeUInt32BE(forgotten.length, 40);
    let end = start;
    for (const revision of forgotten) end = memory.writeUIntBE(revision, end, REVISION_BYTES);
    const pieces = writeRecords(memory, end, records);
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
    memory.writeUInt32BE(length - FRAME_HEADER_BYTES, 12);
    const [first, ...others] = pieces;
    const crc = others.reduce((sum, piece) => crc32(piece, sum), crc32(first!.subarray(12)));
    memory.writeUInt32BE(crc, 8);
    return pieces;
  }

  #memoryFor(bytes: number): Buffer {
    if (bytes <= this.#memory.length) return this.#memory;
    const memory = Buffer.allocUnsafeSlow(bytes);
    if (bytes <= KEPT_BYTES_MAX) this.#memory = memory;
    return memory;
  }
}

function copiedBytes(record: StoreRecord): number {
  const bytes = recordBytes(record);
  const { length } = record.entry.value;
  return length > COPIED_BYTES_MAX ? bytes - length : bytes;
}

/**
 * Encodes the records into `memory` from the offset `start`. The returned buffers also include the
 * bytes before `start`.
 */
function writeRecords(memory: Buffer, start: number, records: readonly StoreRecord[]): Buffer[] {
  const pieces: Buffer[] = [];
  let from = 0;
  let end = start;
  for (const { type, entry } of records) {
    const { key, value, revision, createRevision } = entry;
    memory.writeUInt8(TYPES.indexOf(type), end);
    memory.writeUIntBE(revision, end + 1, 6);
    memory.writeUIntBE(createRevision, end + 7, 6);
    const keyBytes = memory.write(key, end + RECORD_HEADER_BYTES);
    memory.writeUInt16BE(keyBytes, end + 13);
    memory.writeUInt32BE(value.length, end + 15);
    end += RECORD_HEADER_BYTES + keyBytes;
    if (value.length > COPIED_BYTES_MAX) {
      pieces.push(memory.subarray(from, end), value);
      from = end;
    } else end += value.copy(memory, end);
  }
  if (end > from) pieces.push(memory.subarray(from, end));
  return pieces;
}

/** Reads the sequence field of a possible frame at `at`, without validating it. */
export function sequenceAt(bytes: Buffer, at: number): number {
  return at + FRAME_HEADER_BYTES > bytes.length ? 0 : bytes.readUIntBE(at + 16, 6);
}

/**
 * Reads the frame that begins at `at`. Returns undefined if no complete frame is there. The frame's
 * values are views of `bytes`, not copies.
 */
export function readFrame(bytes: Buffer, at: number, mark: Buffer): ReadFrame | undefined {
  if (at + FRAME_HEADER_BYTES + BODY_HEADER_BYTES > bytes.length) return undefined;
  if (mark.compare(bytes, at, at + FRAME_MARKER_BYTES) !== 0) return undefined;
  const end = at + FRAME_HEADER_BYTES + bytes.readUInt32BE(at + 12);
  if (end > bytes.length || crc32(bytes.subarray(at + 12, end)) !== bytes.readUInt32BE(at + 8)) {
    return undefined;
  }
  const forgotten: number[] = [];
  const start = at + FRAME_HEADER_BYTES + BODY_HEADER_BYTES;
  const count = bytes.readUInt32BE(at + 40);
  for (let index = 0; index < count; index++) {
    forgotten.push(bytes.readUIntBE(start + index * REVISION_BYTES, REVISION_BYTES));
  }
  const head = {
    revision: bytes.readUIntBE(at + 22, 6),
    compactedRevision: bytes.readUIntBE(at + 28, 6),
    recordCount: bytes.readUIntBE(at + 34, 6),
  };
  const records = readRecords(bytes.subarray(start + count * REVISION_BYTES, end));
  return { sequence: sequenceAt(bytes, at), head, records, forgotten, end };
}

export interface ReadFrame extends Frame {
  /** Where the next frame begins. */
  readonly end: number;
}

function readRecords(bytes: Buffer): StoreRecord[] {
  const records: StoreRecord[] = [];
  for (let at = 0; at < bytes.length;) {
    const keyStart = at + RECORD_HEADER_BYTES;
    const valueStart = keyStart + bytes.readUInt16BE(at + 13);
    const valueEnd = valueStart + bytes.readUInt32BE(at + 15);
    records.push({
      type: bytes.readUInt8(at) === 0 ? 'put' : 'delete',
      entry: {
        key: bytes.toString('utf8', keyStart, valueStart),
        value: bytes.subarray(valueStart, valueEnd),
        revision: bytes.readUIntBE(at + 1, 6),
        createRevision: bytes.readUIntBE(at + 7, 6),
      },
    });
    at = valueEnd;
  }
  return records;
}
