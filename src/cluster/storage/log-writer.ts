// Adds frames to an open log. A frame is on disk when its write returns; one that failed leaves
// nothing. What is still needed in the oldest segment is moved on, so that old files go: the log
// never grows far beyond what it holds, and on a full disk it continues in the files that it has.
import { closeSync, fstatSync, ftruncate, openSync, writev } from 'node:fs';
import { promisify } from 'node:util';
import { present } from '../../core/base/pure/assert.ts';
import { systemErrorCode } from '../../core/base/errors.ts';
import { DURABLE_FLAGS, flushFile, flushName, flushWritten } from './flush.ts';
import type { KeptRecords, Segment } from './kept-records.ts';
import {
  encodeSegmentHeader,
  FRAME_BYTES_MIN,
  FrameEncoder,
  frameBytes,
  recordBytes,
  REVISION_BYTES,
  SEGMENT_HEADER_BYTES,
} from './log-format.ts';
import type { Frame } from './log-format.ts';
import { DiskFullError, LogReserve } from './log-reserve.ts';
import { segmentPath, writeEndMark, type LogState } from './read-log.ts';
import type { CommitGroup, StoreHead, StoreRecord } from './store-engine.ts';

export interface LogWriterOptions {
  readonly directory: string;
  /** Size of a segment; one that begins with a larger frame is larger. */
  readonly segmentBytes: number;
  /** Called before every change of a file; what it throws refuses it. */
  readonly beforeWrite: () => void;
}

/** The log may hold so many segments of what nobody needs, and as much again as is needed. */
const GARBAGE_SEGMENTS = 4;
/** So much is moved with a small group at least, in bytes. */
const MOVED_BYTES_MIN = 64 * 1024;
/**
 * Part of a segment that new objects leave to changes of old ones when the disk is full, and part
 * that even these leave. Pods grow a little when they are deleted, as all that has finalizers.
 */
const LEFT_BY_NEW = 1 / 8;
const LEFT_BY_CHANGES = 1 / 16;
/** Part of a segment after which the disk is looked at. */
const LOOK_PART = 1 / 16;
/** Part of a segment that a group of several records may take: with what is moved, a frame fits. */
const GROUP_PART = 1 / 2;
/** Enough for nothing to look like a frame, or like the head of a segment. */
const ZEROS = Buffer.alloc(64);

const truncate = promisify(ftruncate);

/** What a group adds to what is needed. */
interface Growth {
  readonly bytes: number;
  /** Of the largest record. */
  readonly largest: number;
  readonly freed: number;
}

export class LogWriter {
  readonly #options: LogWriterOptions;
  readonly #reserve: LogReserve;
  readonly #encoder: FrameEncoder;
  readonly #mark: Buffer;
  readonly #kept: KeptRecords;
  readonly #segments: Segment[];
  #head: StoreHead;
  /** That of the last frame. */
  #sequence: number;
  #descriptor: number;
  /** Bytes that the current file had when it was opened: its space is taken. */
  #taken = 0;
  /** Where a write failed, as long as what it left could not be removed. */
  #failedAt: number | undefined;
  /** Bytes written since somebody looked how much room the disk has. */
  #unseen = 0;

  constructor(state: LogState, options: LogWriterOptions) {
    this.#options = options;
    this.#mark = state.mark;
    this.#kept = state.kept;
    this.#segments = state.segments;
    this.#head = state.head;
    this.#sequence = state.sequence;
    this.#encoder = new FrameEncoder(state.mark);
    this.#reserve = new LogReserve(options);
    this.#descriptor = this.#open(this.#segment.number);
  }

  /** Comes before the first group. On a full disk it ends what the log died over. */
  async begin(): Promise<void> {
    await this.#flushInherited();
    await this.#reserve.look();
    // What fails now is tried again with the first group.
    await this.#regainSpare().catch(() => {});
    this.#look();
  }

  /**
   * The last writer may have been killed before it flushed a name or a frame. If it failed to start
   * the current segment, that frame is in the one before.
   */
  async #flushInherited(): Promise<void> {
    const pathOf = ({ number }: Segment) => segmentPath(this.#options.directory, number);
    const written = this.#segments.findLast(({ end }) => end > 0);
    await Promise.all([
      flushName(pathOf(this.#segment)),
      flushWritten && written && flushFile(pathOf(written)),
    ]);
  }

  /** The last spare file was used to empty the oldest one, and that did not finish. */
  async #regainSpare(): Promise<void> {
    if (!this.isShort || this.#reserve.count > 0) return;
    const [oldest] = this.#segments;
    const fits = oldest && oldest.bytes <= this.#roomIn(this.#segment.end);
    if (fits && oldest !== this.#segment) await this.#emptyOldest();
  }

  /** True while the disk has no room for more: nothing should be kept for history. */
  get isShort(): boolean {
    return this.#reserve.isShort;
  }

  get groupBytesMax(): number {
    return this.#options.segmentBytes * GROUP_PART;
  }

  async append(group: CommitGroup): Promise<void> {
    const { records, forgotten } = lasting(group);
    const size = { bytes: sumOf(records), largest: Math.max(0, ...records.map(recordBytes)) };
    const freed = forgotten.reduce((sum, revision) => sum + this.#kept.bytesOf(revision), 0);
    const grows = size.bytes > freed;
    // There may be room again, and what is large needs room for its changes, too.
    const isLarge = size.bytes >= this.#options.segmentBytes * LOOK_PART;
    const spares = grows ? this.#sparesFor({ ...size, freed }) : 1;
    const isLacking = isLarge && this.#reserve.count < spares;
    if (this.isShort || isLacking) await this.#reserve.prepare(spares);
    if (this.isShort && grows) {
      const left = records.length > forgotten.length ? LEFT_BY_NEW : LEFT_BY_CHANGES;
      if (!this.#hasPlaceFor({ ...size, freed }, left)) {
        throw new DiskFullError(this.#options.directory);
      }
    }
    const moved = this.isShort ? [] : this.#toMove(size.bytes, forgotten);
    try {
      await this.#write({ head: group.after, records: [...records, ...moved], forgotten });
    } catch (error) {
      this.#kept.rewind();
      throw error;
    }
    if (this.#unseen >= this.#options.segmentBytes * LOOK_PART) this.#look();
  }

  async close(): Promise<void> {
    await this.#reserve.close();
    closeSync(this.#descriptor);
    try {
      this.#options.beforeWrite();
      writeEndMark(this.#options.directory, this.#sequence);
    } catch {
      // Without it the log is as safe as after a crash.
    }
  }

  get #segment(): Segment {
    return present(this.#segments.at(-1), 'the current segment');
  }

  /** With one more than needed, so that nobody waits for it when the current file is full. */
  #look(): void {
    this.#unseen = 0;
    const isHalfFull = this.#segment.end > this.#options.segmentBytes / 2;
    const needed = this.#sparesFor({ bytes: 0, largest: 0, freed: 0 });
    void this.#reserve.prepare(needed + (isHalfFull ? 1 : 0));
  }

  /** The number of spare files that are needed after this growth, in case the disk is full then. */
  #sparesFor(growth: Growth): number {
    const next = {
      ...growth,
      bytes: growth.bytes + Math.max(growth.largest, this.#kept.largest(1)),
    };
    let spares = 1;
    while (!this.#hasPlaceFor(next, LEFT_BY_NEW, this.#segments.length + spares)) spares++;
    return spares;
  }

  /**
   * On a full disk all that is needed may be moved together in all files but one: then changes and
   * deletions keep working indefinitely. A file ends where the next record does not fit, so each
   * may lack as much as a large one takes.
   */
  #hasPlaceFor(
    { bytes, largest, freed }: Growth,
    left: number,
    files = this.#segments.length + this.#reserve.count,
  ): boolean {
    const gaps = this.#kept.largest(files - 2) + Math.max(largest, this.#kept.largest(1));
    const most = (files - 1 - left) * this.#options.segmentBytes;
    return this.#kept.bytes + bytes - freed + gaps <= most;
  }

  /** Records of the oldest segment to write again, so that it can go. */
  #toMove(bytes: number, forgotten: readonly number[]): StoreRecord[] {
    const [oldest] = this.#segments;
    if (!oldest || oldest === this.#segment) return [];
    const used = this.#segments.reduce((sum, { end }) => sum + end, 0);
    const allowed = 2 * this.#kept.bytes + GARBAGE_SEGMENTS * this.#options.segmentBytes;
    if (used <= allowed) return [];
    // A frame that is larger than a file would make one that nothing can be moved out of.
    const most = this.#roomIn(0) - bytes - forgotten.length * REVISION_BYTES;
    const wanted = Math.max(2 * bytes, MOVED_BYTES_MIN);
    return this.#kept.oldestOf(oldest, { bytes: wanted, most }, new Set(forgotten));
  }

  async #write(content: Omit<Frame, 'sequence'>): Promise<void> {
    if (this.#failedAt !== undefined) await this.#undo(this.#failedAt);
    await this.#regainSpare();
    await this.#makeRoom(frameBytes(content));
    try {
      await this.#append(content);
    } catch (error) {
      // The disk may be full all the same: where files are copied on write, or were never filled.
      const mayGoOn = this.#reserve.count > 0 && this.#failedAt === undefined;
      if (!isNoSpace(error) || !mayGoOn) throw error;
      await this.#startSegment();
      await this.#append(content);
    }
  }

  /** Bytes for records of a frame that begins at `end`. */
  #roomIn(end: number): number {
    return this.#options.segmentBytes - Math.max(end, SEGMENT_HEADER_BYTES) - FRAME_BYTES_MIN;
  }

  /** Throws DiskFullError when all files have been gone through, and none has it. */
  async #makeRoom(bytes: number): Promise<void> {
    const { segmentBytes } = this.#options;
    const hasRoom = () => {
      const { end } = this.#segment;
      return (
        Math.max(end, SEGMENT_HEADER_BYTES) + bytes <= segmentBytes || (end === 0 && !this.isShort)
      );
    };
    for (let left = this.#segments.length + 1; !hasRoom(); left--) {
      if (this.#reserve.count < 2) await this.#reserve.prepare(2);
      // The last one is what all others can be emptied by.
      if (this.#reserve.count > 1) await this.#startSegment();
      else if (left > 0) await this.#emptyOldest();
      else throw new DiskFullError(this.#options.directory);
    }
  }

  /** Writes a frame into the current segment. */
  async #append(content: Omit<Frame, 'sequence'>): Promise<void> {
    const segment = this.#segment;
    const { end, number } = segment;
    const header = { mark: this.#mark, number, sequenceBefore: this.#sequence };
    const frame = { ...content, sequence: this.#sequence + 1 };
    const pieces = this.#encoder.encode(frame);
    if (end === 0) pieces.unshift(encodeSegmentHeader(header));
    try {
      await this.#put(pieces, end);
    } catch (error) {
      this.#failedAt = end;
      await this.#undo(end).catch(() => {});
      throw error;
    }
    segment.end = end + bytesOf(pieces);
    this.#unseen += bytesOf(pieces);
    this.#sequence = frame.sequence;
    this.#head = frame.head;
    this.#kept.apply(frame, segment);
    this.#releaseOldest();
  }

  async #put(pieces: readonly Buffer[], position: number): Promise<void> {
    let rest = pieces;
    for (let at = position; rest.length > 0;) {
      this.#options.beforeWrite();
      const written = await writeAt(this.#descriptor, rest, at);
      at += written;
      rest = written === bytesOf(rest) ? [] : [Buffer.concat(rest).subarray(written)];
    }
    if (flushWritten) await flushWritten(this.#descriptor);
  }

  /** Removes what a failed write may have left, which could be read as a frame after a crash. */
  async #undo(end: number): Promise<void> {
    const size = Math.max(this.#taken, end);
    await truncate(this.#descriptor, size);
    // A frame without its segment's header would look like damage, so the frame is erased first.
    for (const at of end === 0 ? [SEGMENT_HEADER_BYTES, 0] : [end]) {
      if (at < size) await this.#put([ZEROS.subarray(0, size - at)], at);
    }
    this.#failedAt = undefined;
  }

  async #startSegment(): Promise<void> {
    const number = this.#segment.number + 1;
    await this.#reserve.moveTo(segmentPath(this.#options.directory, number));
    const before = this.#descriptor;
    this.#descriptor = this.#open(number);
    this.#segments.push({ number, end: 0, records: 0, bytes: 0 });
    closeSync(before);
  }

  /** Moves all that is needed in the oldest file to where the log is, and so gets a file back. */
  async #emptyOldest(): Promise<void> {
    const oldest = present(this.#segments[0], 'the oldest segment');
    if (oldest === this.#segment) await this.#startSegment();
    this.#kept.rewind();
    while (oldest.records > 0) {
      const most = this.#roomIn(this.#segment.end);
      const records = this.#kept.oldestOf(oldest, { bytes: Infinity, most });
      if (records.length === 0 && this.#segment.end === 0) break;
      if (records.length === 0) await this.#startSegment();
      else await this.#append({ head: this.#head, records, forgotten: [] });
    }
    this.#releaseOldest();
    await this.#reserve.idle();
  }

  #open(number: number): number {
    const path = segmentPath(this.#options.directory, number);
    const descriptor = openSync(path, DURABLE_FLAGS);
    try {
      this.#taken = fstatSync(descriptor).size;
      return descriptor;
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
  }

  #releaseOldest(): void {
    while (this.#segments.length > 1 && this.#segments[0]?.records === 0) {
      const { number } = present(this.#segments.shift(), 'the oldest segment');
      this.#reserve.give(segmentPath(this.#options.directory, number));
    }
  }
}

/** What of a group is to be written: nothing that it forgets itself. */
function lasting({
  before,
  appended,
  forgotten,
}: CommitGroup): Pick<Frame, 'records' | 'forgotten'> {
  const own = new Set(forgotten.filter((revision) => revision > before.revision));
  if (own.size === 0) return { records: appended, forgotten };
  return {
    records: appended.filter(({ entry }) => !own.has(entry.revision)),
    forgotten: forgotten.filter((revision) => !own.has(revision)),
  };
}

function sumOf(records: readonly StoreRecord[]): number {
  return records.reduce((sum, record) => sum + recordBytes(record), 0);
}

function bytesOf(pieces: readonly Buffer[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}

function isNoSpace(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(systemErrorCode(error) ?? '');
}

/** Bytes that were written, which may be fewer than there are. */
function writeAt(descriptor: number, pieces: readonly Buffer[], at: number): Promise<number> {
  return new Promise((resolve, reject) => {
    writev(descriptor, pieces, at, (error, written) => (error ? reject(error) : resolve(written)));
  });
}
