// Appends frames to the log. A frame is durable when its write returns, and a failed write is
// undone. The live records of the oldest segment are rewritten so that it can be freed. This bounds
// the log's size, and lets it reuse its own files on a full disk.
import { closeSync, fstatSync, ftruncate, openSync, writev } from 'node:fs';
import { promisify } from 'node:util';
import { systemErrorCode } from '../../core/base/errors.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { DURABLE_FLAGS, flushFile, flushDirectoryEntry, flushWritten } from './flush.ts';
import type { LiveRecords, Segment } from './kept-records.ts';
import {
  encodeSegmentHeader,
  FRAME_BYTES_MIN,
  frameBytes,
  FrameEncoder,
  recordBytes,
  REVISION_BYTES,
  SEGMENT_HEADER_BYTES,
  type Frame,
} from './log-format.ts';
import { DiskFullError, LogReserve } from './log-reserve.ts';
import { segmentPath, writeEndMark, type LogState } from './read-log.ts';
import type { CommitGroup, StoreHead, StoreRecord } from './store-engine.ts';

export interface LogWriterOptions {
  readonly directory: string;
  /**
   * The size of a segment. A segment exceeds it only if its first frame is larger than this size.
   */
  readonly segmentBytes: number;
  /** Called before every change to a file. It can throw to refuse the change. */
  readonly beforeWrite: () => void;
}

/** Compaction starts when the log exceeds twice its live data plus this many segments. */
const GARBAGE_SEGMENTS = 4;
/** The minimum number of bytes that compaction moves with one commit. */
const MOVED_BYTES_MIN = 64 * 1024;
/**
 * The fractions of a segment that must stay free on a full disk after a create and after an update.
 * Creates leave room for updates, because deleting a pod or an object with finalizers first makes
 * the object grow.
 */
const LEFT_BY_NEW = 1 / 8;
const LEFT_BY_CHANGES = 1 / 16;
/** Free space is rechecked after writing this fraction of a segment. */
const LOOK_PART = 1 / 16;
/**
 * The fraction of a segment that a group may fill, so that moved records still fit in its frame.
 */
const GROUP_PART = 1 / 2;
/** Enough zeros to invalidate a frame header or a segment header. */
const ZEROS = Buffer.alloc(64);

const truncate = promisify(ftruncate);

/** How much a commit group adds to the live data. */
interface Growth {
  readonly bytes: number;
  /** The size of its largest record. */
  readonly largest: number;
  readonly freed: number;
}

export class LogWriter {
  readonly #options: LogWriterOptions;
  readonly #reserve: LogReserve;
  readonly #encoder: FrameEncoder;
  readonly #mark: Buffer;
  readonly #kept: LiveRecords;
  readonly #segments: Segment[];
  #head: StoreHead;
  /** The sequence number of the last frame. */
  #sequence: number;
  #descriptor: number;
  /** The preallocated size of the current file. */
  #taken = 0;
  /** The offset of a failed write that has not been undone yet. */
  #failedAt: number | undefined;
  /** The bytes written since the last check of free space. */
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

  /** Call this before the first commit. On a full disk, it finishes an interrupted compaction. */
  async begin(): Promise<void> {
    await this.#flushInherited();
    await this.#reserve.look();
    // A failure is retried with the first commit.
    await this.#regainSpare().catch(() => {});
    this.#look();
  }

  /**
   * Flushes what the previous writer left, because it may have been killed before it flushed a file
   * name or a frame. If it wrote nothing to the current segment, its last frame is in the previous
   * segment.
   */
  async #flushInherited(): Promise<void> {
    const pathOf = ({ number }: Segment) => segmentPath(this.#options.directory, number);
    const written = this.#segments.findLast(({ end }) => end > 0);
    await Promise.all([
      flushDirectoryEntry(pathOf(this.#segment)),
      flushWritten && written && flushFile(pathOf(written)),
    ]);
  }

  /** Finishes emptying the oldest segment, if an interrupted compaction has used the last spare. */
  async #regainSpare(): Promise<void> {
    if (!this.isShort || this.#reserve.count > 0) return;
    const [oldest] = this.#segments;
    const fits = oldest && oldest.bytes <= this.#roomIn(this.#segment.end);
    if (fits && oldest !== this.#segment) await this.#emptyOldest();
  }

  /** True while the disk is full, so that no history should be stored. */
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
    // Recheck the disk: space may have been freed, and a large object needs room for updates too.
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
      // A failure is harmless: without the end mark, the log opens as it does after a crash.
    }
  }

  get #segment(): Segment {
    return assertDefined(this.#segments.at(-1), 'the current segment');
  }

  /**
   * Prepares spares in the background, with an extra one so that the next segment is ready in time.
   */
  #look(): void {
    this.#unseen = 0;
    const isHalfFull = this.#segment.end > this.#options.segmentBytes / 2;
    const needed = this.#sparesFor({ bytes: 0, largest: 0, freed: 0 });
    void this.#reserve.prepare(needed + (isHalfFull ? 1 : 0));
  }

  /**
   * Returns how many spare files the log needs after this growth, so that it keeps working if the
   * disk then fills up.
   */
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
   * True if the live data fits in all files but one, which lets updates and deletions continue
   * indefinitely on a full disk. Each file may waste up to the size of a large record at its end.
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

  /** The records to rewrite from the oldest segment, so that it can be freed. */
  #toMove(bytes: number, forgotten: readonly number[]): StoreRecord[] {
    const [oldest] = this.#segments;
    if (!oldest || oldest === this.#segment) return [];
    const used = this.#segments.reduce((sum, { end }) => sum + end, 0);
    const allowed = 2 * this.#kept.bytes + GARBAGE_SEGMENTS * this.#options.segmentBytes;
    if (used <= allowed) return [];
    // An oversized frame would create a segment that cannot be compacted.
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
      // Retry ENOSPC in a spare segment. Preallocation does not prevent it in sparse files or on
      // copy-on-write file systems.
      const mayGoOn = this.#reserve.count > 0 && this.#failedAt === undefined;
      if (!isNoSpace(error) || !mayGoOn) throw error;
      await this.#startSegment();
      await this.#append(content);
    }
  }

  /** The bytes available for records in a frame that begins at the offset `end`. */
  #roomIn(end: number): number {
    return this.#options.segmentBytes - Math.max(end, SEGMENT_HEADER_BYTES) - FRAME_BYTES_MIN;
  }

  /** Throws DiskFullError if compacting all segments does not free enough space. */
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
      // The last spare is reserved for compaction.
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

  /**
   * Erases the bytes that a failed write may have left, because they could be read as a frame after
   * a crash.
   */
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

  /**
   * Rewrites the live records of the oldest segment at the end of the log, which frees that file.
   */
  async #emptyOldest(): Promise<void> {
    const oldest = assertDefined(this.#segments[0], 'the oldest segment');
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
      const { number } = assertDefined(this.#segments.shift(), 'the oldest segment');
      this.#reserve.give(segmentPath(this.#options.directory, number));
    }
  }
}

/** Omits the records that the same group also makes obsolete. */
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

/** Returns the number of bytes written, which may be a short write. */
function writeAt(descriptor: number, pieces: readonly Buffer[], at: number): Promise<number> {
  return new Promise((resolve, reject) => {
    writev(descriptor, pieces, at, (error, written) => (error ? reject(error) : resolve(written)));
  });
}
