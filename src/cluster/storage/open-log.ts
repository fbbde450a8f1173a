// Opens the log in a directory. If there is none, migrates the data of format 1 or creates a new
// log.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { systemErrorCode } from '../../core/base/errors.ts';
import type { Random } from '../../core/base/random.ts';
import { flushDirectoryEntry } from './flush.ts';
import { readLegacyStore } from './legacy-store.ts';
import { encodeSegmentHeader, FRAME_MARKER_BYTES, FrameEncoder, type Frame } from './log-format.ts';
import { readLog, segmentNumbers, segmentPath, type LogState } from './read-log.ts';
import { replay } from './replay.ts';
import { EMPTY_HEAD, type StoreContents, type StoreHead } from './store-engine.ts';
import { StoreCorruptError } from './store-errors.ts';

/**
 * The text that overwrites the data file of format 1 after a migration. Without that file, releases
 * that know only format 1 would treat the directory as empty and create a new store.
 */
const NOTICE = 'The store is in the files log.* beside this one: format 2 of Ordinal.\n';

/** The number of records in each frame of a migrated or exported log. */
const FRAME_RECORDS = 500;

export interface LogLocation {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly random: Random;
  /** See DiskStoreOptions. */
  readonly isTakenOver: boolean;
}

/**
 * Throws StoreCorruptError, StoreFormatError and I/O errors. A new log is written asynchronously.
 */
export async function openLog(place: LogLocation): Promise<LogState> {
  const { directory } = place;
  if (place.isTakenOver) await replaceLastSegmentWithCopy(directory);
  const notice = join(directory, 'store.mdb');
  const isLegacy = existsSync(notice) && readFileSync(notice, 'latin1') !== NOTICE;
  const legacy = isLegacy ? readLegacyStore(notice) : undefined;
  // Validate first, so that a corrupt store is left untouched.
  if (legacy) replay(legacy);
  const found = readLog(directory);
  if (legacy && found && !isSameHead(legacy.head, found.head)) {
    const action = `remove ${notice} or the files log.*, whichever is older`;
    throw new StoreCorruptError(`${directory} contains two stores; ${action}`);
  }
  const created = found ?? createLog(place, legacy ?? { head: EMPTY_HEAD, records: [] });
  // The notice overwrites the legacy data, so the log must be durable first.
  if (legacy) await created;
  const hasNotice = existsSync(notice) && !isLegacy;
  await Promise.all([created, hasNotice ? undefined : leaveNotice(notice)]);
  const log = found ?? readLog(directory)!;
  removeLeftovers(directory, log);
  return log;
}

async function leaveNotice(path: string): Promise<void> {
  await replaceFile(path, (file) => file.writeFile(NOTICE));
  await rm(`${path}-lock`, { force: true });
}

/**
 * Replaces the last segment with a copy, so that a paused former owner writes to an unlinked file.
 */
async function replaceLastSegmentWithCopy(directory: string): Promise<void> {
  const last = segmentNumbers(directory).at(-1);
  if (last === undefined) return;
  const path = segmentPath(directory, last);
  const bytes = readFileSync(path);
  await replaceFile(path, (file) => file.writeFile(bytes));
}

function isSameHead(a: StoreHead, b: StoreHead): boolean {
  return a.revision === b.revision && a.recordCount === b.recordCount;
}

/** Writes the first segment, whole or not at all. */
async function createLog(
  { directory, segmentBytes, random }: LogLocation,
  contents: StoreContents,
): Promise<void> {
  await replaceFile(segmentPath(directory, 1), async (file) => {
    for (const piece of encodeLog(contents, random)) await file.writeFile(piece);
    await takeSpace(file, segmentBytes);
  });
}

/**
 * Encodes the first segment of a new log. The buffers are reused, so write each one before taking
 * the next.
 */
export function* encodeLog(contents: StoreContents, random: Random): Generator<Buffer> {
  const mark = Buffer.from(random.uuid().replaceAll('-', ''), 'hex').subarray(
    0,
    FRAME_MARKER_BYTES,
  );
  const encoder = new FrameEncoder(mark);
  yield encodeSegmentHeader({ mark, number: 1, sequenceBefore: 0 });
  for (const frame of framesOf(contents)) yield* encoder.encode(frame);
}

/** Preallocates a segment with zeros, if there is enough space. */
async function takeSpace(file: FileHandle, segmentBytes: number): Promise<void> {
  const { size } = await file.stat();
  if (size >= segmentBytes) return;
  try {
    await file.writeFile(Buffer.alloc(segmentBytes - size));
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOSPC') throw error;
    await file.truncate(size);
  }
}

function* framesOf({ head, records }: StoreContents): Generator<Frame> {
  for (let start = 0; start < records.length; start += FRAME_RECORDS) {
    const some = records.slice(start, start + FRAME_RECORDS);
    yield { sequence: 1 + start / FRAME_RECORDS, head, records: some, forgotten: [] };
  }
}

/** Replaces a file atomically and durably. */
async function replaceFile(
  path: string,
  write: (file: FileHandle) => Promise<void>,
): Promise<void> {
  const staging = `${path}.new`;
  try {
    const file = await open(staging, 'w', 0o600);
    try {
      await write(file);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(staging, path);
  } finally {
    await rm(staging, { force: true });
  }
  await flushDirectoryEntry(path, { withFolder: true });
}

/** Deletes the obsolete segments and unfinished files that a crash has left. */
function removeLeftovers(directory: string, { segments }: LogState): void {
  const known = new Set(segments.map(({ number }) => number));
  for (const number of segmentNumbers(directory)) {
    if (!known.has(number)) rmSync(segmentPath(directory, number));
  }
  rmSync(join(directory, 'log.spare.new'), { force: true });
}
