// The file format of checkpoints (docs/reference/embedded-cluster.md): a header with the format's
// number, the parts, an index in JSON, and a trailer with the index's length and CRC.
import {
  closeSync,
  constants,
  createReadStream,
  fstatSync,
  fsyncSync,
  openSync,
  readSync,
  writeFileSync,
  statSync,
} from 'node:fs';
import { crc32 } from 'node:zlib';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { BodyReader, type ByteRange } from './body-reader.ts';
import type { SavedImages } from './saved-images.ts';

const FORMAT = 1;
const HEADER = /^ordinal checkpoint\nformat (\d+)\n/;
const HEADER_BYTES = 512;
const END_MARK = 'ORDCKEND';
const TRAILER_BYTES = 8 + END_MARK.length;
/**
 * The size limit of the index, which is high because the index holds the certificates and the image
 * configurations.
 */
const INDEX_BYTES_MAX = 64 * 2 ** 20;
const CHUNK_BYTES = 2 ** 20;

export interface CheckpointContents {
  /** The version of Ordinal that wrote the checkpoint. */
  readonly version: string;
  readonly savedAt: string;
  /** The options of `ordinal up` that describe the cluster. */
  readonly options: Readonly<Record<string, unknown>>;
  /** See working-directories.ts. Checkpoints of earlier releases lack it. */
  readonly fallbackWorksInPvc?: boolean;
  /** The files of `pki/`, by name. */
  readonly pki: Readonly<Record<string, string>>;
  /** The images that the pods name. */
  readonly imageNames: readonly string[];
  readonly store: ByteRange;
  /** A tar archive. Disk images in it can be mounted only by root. */
  readonly volumes?: ByteRange & { readonly hasDisks: boolean };
  /** A tar archive of layers. */
  readonly images?: ByteRange & SavedImages;
}

export interface Checkpoint extends CheckpointContents {
  readonly path: string;
  /** The CRC-32 of everything before the index. */
  readonly body: { readonly bytes: number; readonly crc: number };
}

/** Writes to a file that is open for appending. */
export class CheckpointWriter {
  readonly #path: string;
  readonly #descriptor: number;

  constructor(path: string) {
    this.#path = path;
    // Only the owner may read the file, because it holds the cluster's keys and Secrets.
    this.#descriptor = openSync(path, 'ax', 0o600);
    writeFileSync(
      this.#descriptor,
      `ordinal checkpoint\nformat ${FORMAT}\n`.padEnd(HEADER_BYTES, '\0'),
    );
  }

  async addPart(write: (descriptor: number) => Promise<void> | void): Promise<ByteRange> {
    const offset = fstatSync(this.#descriptor).size;
    await write(this.#descriptor);
    return { offset, bytes: fstatSync(this.#descriptor).size - offset };
  }

  /** Writes the index and the trailer, flushes the file to disk, and returns its size. */
  async finish(contents: CheckpointContents): Promise<number> {
    const bytes = fstatSync(this.#descriptor).size;
    const body = { bytes, crc: await BodyReader.with(this.#path, bytes, (all) => all.crc()) };
    const index = Buffer.from(JSON.stringify({ ...contents, body }));
    const trailer = Buffer.alloc(TRAILER_BYTES);
    trailer.writeUInt32BE(index.length, 0);
    trailer.writeUInt32BE(crc32(index), 4);
    trailer.write(END_MARK, 8);
    writeFileSync(this.#descriptor, Buffer.concat([index, trailer]));
    fsyncSync(this.#descriptor);
    return fstatSync(this.#descriptor).size;
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}

function unusable(path: string, why: string, action = 'save the checkpoint again'): OrdinalError {
  return new OrdinalError('ORD_CHECKPOINT_FILE', `${path} ${why}; nothing was changed`, { action });
}

/** Only a checkpoint or an empty file is overwritten. Throws OrdinalError `ORD_CHECKPOINT_FILE`. */
export function assertReplaceable(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats || (stats.isFile() && (stats.size === 0 || HEADER.test(headOf(path))))) return;
  throw unusable(path, 'exists and is not a checkpoint', 'choose another file name');
}

function headOf(path: string): string {
  const descriptor = openSync(path, 'r');
  const head = Buffer.alloc(HEADER_BYTES);
  readSync(descriptor, head);
  closeSync(descriptor);
  return head.toString('latin1');
}

/** Reads the index; `verifyBody` checks the rest. Throws OrdinalError `ORD_CHECKPOINT_FILE`. */
export function openCheckpoint(path: string): Checkpoint {
  let descriptor: number | undefined;
  try {
    // Opening a named pipe must not wait for a writer.
    descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    return { ...readIndex(descriptor, path), path };
  } catch (error) {
    if (error instanceof OrdinalError) throw error;
    throw unusable(path, `cannot be read: ${errorMessage(error)}`, 'check the path');
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

function readIndex(descriptor: number, path: string): Omit<Checkpoint, 'path'> {
  const stats = fstatSync(descriptor);
  const read = (position: number, length: number) => {
    const bytes = Buffer.alloc(length);
    readSync(descriptor, bytes, 0, length, position);
    return bytes;
  };
  const format = stats.isFile() ? HEADER.exec(headOf(path))?.[1] : undefined;
  if (format === undefined) {
    const action =
      'use a file that `ordinal save` has written; for a backup, use `ordinal restore`';
    throw unusable(path, 'is not a checkpoint', action);
  }
  if (Number(format) !== FORMAT) {
    throw unusable(
      path,
      `has format ${format}, and this version reads format ${FORMAT}`,
      'upgrade Ordinal',
    );
  }
  const indexEnd = Math.max(stats.size - TRAILER_BYTES, 0);
  const trailer = read(indexEnd, TRAILER_BYTES);
  if (trailer.toString('latin1', 8) !== END_MARK) throw unusable(path, 'is truncated');
  const length = trailer.readUInt32BE(0);
  const text = length <= Math.min(indexEnd, INDEX_BYTES_MAX) && read(indexEnd - length, length);
  if (!text || crc32(text) !== trailer.readUInt32BE(4)) throw unusable(path, 'is damaged');
  const index = JSON.parse(text.toString()) as Omit<Checkpoint, 'path'>;
  const hasPlainNames = Object.keys(index.pki).every((name) => /^[a-z][\w.-]*$/.test(name));
  if (index.body.bytes !== indexEnd - length || !hasPlainNames) throw unusable(path, 'is damaged');
  return index;
}

/** Throws OrdinalError `ORD_CHECKPOINT_FILE`. */
export async function verifyBody({ path, body }: Checkpoint, reader: BodyReader): Promise<void> {
  if ((await reader.crc()) !== body.crc) throw unusable(path, 'is damaged');
}

export const readPart = (path: string, { offset, bytes }: ByteRange): AsyncIterable<Buffer> =>
  createReadStream(path, { start: offset, end: offset + bytes - 1, highWaterMark: CHUNK_BYTES });
