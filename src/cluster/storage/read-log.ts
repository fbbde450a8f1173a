// Replays the log's segments, and returns where to continue. Only the frame that a crash has
// interrupted may be missing.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../core/base/errors.ts';
import { LiveRecords, type Segment } from './kept-records.ts';
import {
  decodeSegmentHeader,
  readFrame,
  SEGMENT_HEADER_BYTES,
  sequenceAt,
  type ReadFrame,
  type SegmentHeader,
} from './log-format.ts';
import { EMPTY_HEAD, type StoreHead, type StoreRecord } from './store-engine.ts';
import { StoreCorruptError } from './store-errors.ts';

const SEGMENT_NAME = /^log\.(\d+)$/;

/** Values are copied into slabs of this size. One live value retains its whole slab. */
const SLAB_BYTES = 16 * 1024;

export interface LogState {
  /** See log-format.ts. */
  readonly mark: Buffer;
  /** The oldest first; the last one is written to. */
  readonly segments: Segment[];
  readonly kept: LiveRecords;
  readonly head: StoreHead;
  /** Sequence of the last frame. */
  readonly sequence: number;
}

export function segmentPath(directory: string, number: number): string {
  return join(directory, `log.${number}`);
}

/** Numbers of the segments in a directory, ascending. */
export function segmentNumbers(directory: string): number[] {
  const numbers = readdirSync(directory).map((name) => Number(SEGMENT_NAME.exec(name)?.[1] ?? 0));
  return numbers.filter((number) => number > 0).sort((a, b) => a - b);
}

/** Reads the log in a directory, if there is one. Throws StoreCorruptError. */
export function readLog(directory: string): LogState | undefined {
  const all = segmentNumbers(directory);
  // Segments are deleted oldest first, so any before a gap are obsolete leftovers of a crash.
  const numbers = all.slice(all.findLastIndex((number, at) => number !== all[at - 1]! + 1));
  if (numbers.length === 0) return undefined;
  const reader = new LogReader(directory);
  for (const number of numbers) reader.read(number, number === numbers.at(-1));
  return reader.result();
}

interface OpenedSegment {
  readonly path: string;
  readonly bytes: Buffer;
  readonly header: SegmentHeader | undefined;
}

class LogReader {
  readonly #directory: string;
  readonly #kept = new LiveRecords();
  readonly #segments: Segment[] = [];
  readonly #copy = createSlabCopy();
  #mark: Buffer | undefined;
  #head = EMPTY_HEAD;
  #last = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  read(number: number, isLast: boolean): void {
    const path = segmentPath(this.#directory, number);
    const bytes = readSegment(path);
    const opened = { path, bytes, header: decodeSegmentHeader(path, bytes) };
    if (opened.header?.number === number) return this.#replay(opened, opened.header, isLast);
    // The segment was started but never written, so it is empty or has recycled contents. If it has
    // lost frames, the next segment's header reveals that.
    if ((isLast && !this.#mark) || this.#hasNewer(opened, 0)) {
      throw new StoreCorruptError(`the header of ${path} is damaged`);
    }
    this.#segments.push({ number, end: 0, records: 0, bytes: 0 });
  }

  result(): LogState {
    const closedAt = readEndMark(this.#directory);
    if (this.#last < closedAt) {
      throw new StoreCorruptError(`the end of the log in ${this.#directory} is missing`);
    }
    const { recordCount } = this.#head;
    if (this.#kept.size !== recordCount) {
      throw new StoreCorruptError(
        `${this.#directory} has ${this.#kept.size} records, but should have ${recordCount}`,
      );
    }
    return {
      mark: this.#mark!,
      segments: this.#segments,
      kept: this.#kept,
      head: this.#head,
      sequence: this.#last,
    };
  }

  #replay(opened: OpenedSegment, header: SegmentHeader, isLast: boolean): void {
    const { path, bytes } = opened;
    if (!this.#mark) this.#last = header.sequenceBefore;
    this.#mark ??= header.mark;
    const isNext = header.sequenceBefore === this.#last && header.mark.equals(this.#mark);
    if (!isNext) throw new StoreCorruptError(`the log file before ${path} is truncated or missing`);
    const segment = { number: header.number, end: SEGMENT_HEADER_BYTES, records: 0, bytes: 0 };
    this.#segments.push(segment);
    const frames: ReadFrame[] = [];
    for (;;) {
      const frame = readFrame(bytes, segment.end, header.mark);
      if (frame?.sequence !== this.#last + 1) break;
      this.#last = frame.sequence;
      this.#head = frame.head;
      segment.end = frame.end;
      frames.push(frame);
    }
    this.#keep(frames, segment);
    if (isLast && this.#hasNewer(opened, segment.end)) {
      throw new StoreCorruptError(`${path} is damaged at byte ${segment.end}`);
    }
  }

  /** Copies only the values that are still live at the end of the segment. */
  #keep(frames: readonly ReadFrame[], segment: Segment): void {
    const forgotten = new Set(frames.flatMap((frame) => frame.forgotten));
    for (const frame of frames) {
      const records = frame.records.map((record) =>
        forgotten.has(record.entry.revision) ? record : this.#copied(record),
      );
      this.#kept.apply({ records, forgotten: frame.forgotten }, segment);
    }
  }

  #copied({ type, entry }: StoreRecord): StoreRecord {
    return { type, entry: { ...entry, value: this.#copy(entry.value) } };
  }

  /** True if a frame that is newer than the last one begins somewhere from `start` on. */
  #hasNewer({ bytes }: OpenedSegment, start: number): boolean {
    const mark = this.#mark;
    if (!mark) return false;
    for (let at = bytes.indexOf(mark, start); at >= 0; at = bytes.indexOf(mark, at + 1)) {
      // Check the sequence first, because a recycled file is full of older frames.
      if (sequenceAt(bytes, at) > this.#last && readFrame(bytes, at, mark)) return true;
    }
    return false;
  }
}

function endMarkPath(directory: string): string {
  return join(directory, 'log.end');
}

/** Records the last sequence number at a clean close, so that later truncation is detected. */
export function writeEndMark(directory: string, sequence: number): void {
  writeFileSync(endMarkPath(directory), `${sequence}\n`, { mode: 0o600 });
}

/** Returns 0 if the mark is missing or incomplete. */
function readEndMark(directory: string): number {
  try {
    const text = readFileSync(endMarkPath(directory), 'utf8');
    return /^\d+\n$/.test(text) ? Number(text) : 0;
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return 0;
    throw error;
  }
}

function readSegment(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    if (systemErrorCode(error) === 'EIO') {
      throw new StoreCorruptError(`cannot read ${path}: the disk reported an error`, error);
    }
    throw error;
  }
}

/** Copies small values into larger buffers, many into each, which is cheaper than a buffer each. */
function createSlabCopy(): (bytes: Buffer) => Buffer {
  let slab = Buffer.alloc(0);
  let used = 0;
  return (bytes) => {
    const { length } = bytes;
    if (used + length > slab.length) {
      slab = Buffer.allocUnsafeSlow(Math.max(SLAB_BYTES, length));
      used = 0;
    }
    const copy = slab.subarray(used, used + length);
    bytes.copy(copy);
    used += length;
    return copy;
  };
}
