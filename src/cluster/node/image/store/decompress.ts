// Decompresses a layer or image archive. The format (gzip, zstd or none) is detected from its first
// bytes, because media types are often wrong.
import { once } from 'node:events';
import type { Duplex, Readable, Writable } from 'node:stream';
import * as zlib from 'node:zlib';
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { commandRunner, missingTools } from '../../runtime/command-runner.ts';

/** The size of decompressed chunks. Larger chunks need fewer round trips between threads. */
const CHUNK_BYTES = 256 * 1024;
const CHUNKS_AHEAD = 8;
const MAGIC_BYTES = 6;

type Compression = 'gzip' | 'zstd' | 'none';

const FOREIGN: readonly (readonly [name: string, magic: readonly number[]])[] = [
  ['xz', [0xfd, 0x37, 0x7a, 0x58, 0x5a]],
  ['bzip2', [0x42, 0x5a, 0x68]],
  ['zip', [0x50, 0x4b, 0x03, 0x04]],
];

const SEVERAL_FRAMES = 'the data is damaged or compressed in several zstd frames';

interface Unpacker {
  readonly input: Writable;
  readonly output: Readable;
  /** True if the decoder fails or stops at a second zstd frame. */
  readonly readsOneFrame?: boolean;
  /** Resolves if the output was complete, and throws otherwise. */
  end(): Promise<void>;
}

/** Yields the unpacked bytes and reads the source to its end; throws OrdinalError for bad data. */
export async function* decompress(source: Readable): AsyncGenerator<Buffer> {
  const compression = compressionOf(await peek(source));
  if (compression === 'none') {
    yield* source as AsyncIterable<Buffer>;
    return;
  }
  const unpacker = compression === 'gzip' ? gunzip() : unzstd(source);
  let sourceError: Error | undefined;
  source.once('error', (error) => {
    sourceError = error;
    unpacker.input.destroy();
    unpacker.output.destroy(error);
  });
  source.pipe(unpacker.input);
  try {
    yield* unpacker.output as AsyncIterable<Buffer>;
    await unpacker.end();
  } catch (error) {
    if (sourceError || error instanceof OrdinalError) throw sourceError ?? error;
    if (unpacker.readsOneFrame) throw zstdMissing(SEVERAL_FRAMES);
    throw damagedArchiveError(`the ${compression} data is damaged: ${errorMessage(error)}`);
  } finally {
    source.unpipe(unpacker.input);
    unpacker.input.destroy();
  }
}

/** Returns the first bytes without consuming them. */
async function peek(source: Readable): Promise<Buffer> {
  let head = Buffer.alloc(0);
  while (head.length < MAGIC_BYTES && !source.readableEnded) {
    const chunk = source.read() as Buffer | null;
    if (chunk) head = Buffer.concat([head, chunk]);
    else await Promise.race([once(source, 'readable'), once(source, 'end')]);
  }
  if (source.readableEnded && head.length > 0)
    throw damagedArchiveError('the archive is truncated');
  if (head.length > 0) source.unshift(head);
  return head;
}

function compressionOf(head: Buffer): Compression {
  const startsWith = (magic: readonly number[]) => magic.every((byte, at) => head[at] === byte);
  if (startsWith([0x1f, 0x8b])) return 'gzip';
  // A zstd file may begin with a frame that is to be skipped: 0x50 to 0x5f.
  const isSkippable = ((head[0] ?? 0) & 0xf0) === 0x50 && head.subarray(1, 4).equals(SKIPPABLE);
  if (startsWith([0x28, 0xb5, 0x2f, 0xfd]) || isSkippable) return 'zstd';
  const foreign = FOREIGN.find(([, magic]) => startsWith(magic));
  if (foreign)
    throw damagedArchiveError(
      `images compressed with ${foreign[0]} are not supported; decompress the file first`,
    );
  return 'none';
}

const SKIPPABLE = Buffer.from([0x2a, 0x4d, 0x18]);

function gunzip(): Unpacker {
  // zlib works ahead in its own thread while we process the output.
  const ahead = { highWaterMark: CHUNKS_AHEAD * CHUNK_BYTES };
  const stream = zlib.createGunzip({ chunkSize: CHUNK_BYTES, ...ahead });
  return { input: stream, output: stream, end: async () => {} };
}

/** Prefers the `zstd` program, because Node's decoder reads only the first frame. */
function unzstd(source: Readable): Unpacker {
  if (missingTools(['zstd']).length === 0) return zstdProgram();
  const { createZstdDecompress } = zlib as { createZstdDecompress?: (options: object) => Duplex };
  if (!createZstdDecompress) throw zstdMissing('the data is compressed with zstd');
  const stream = createZstdDecompress({ chunkSize: CHUNK_BYTES }) as Duplex & ZlibCounter;
  let given = 0;
  source.on('data', (chunk: Buffer) => (given += chunk.length));
  const end = async () => {
    if (stream.bytesWritten < given) throw zstdMissing(SEVERAL_FRAMES);
  };
  return { input: stream, output: stream, end, readsOneFrame: true };
}

interface ZlibCounter {
  /** The number of compressed input bytes that the decompressor has consumed. */
  readonly bytesWritten: number;
}

function zstdMissing(what: string): OrdinalError {
  return new OrdinalError('ORD_IMAGE_TOOL', `${what}, which cannot be read on this machine`, {
    action: 'Install zstd (Debian: zstd).',
  });
}

function zstdProgram(): Unpacker {
  const child = commandRunner().spawn(['zstd', '-dcq'], ['pipe', 'pipe', 'pipe']);
  const closed = once(child, 'close');
  let errors = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (errors += text));
  // On bad data the program exits early, and reports the error itself.
  child.stdin?.on('error', () => {});
  const end = async () => {
    await closed;
    if (child.exitCode !== 0)
      throw damagedArchiveError(`the zstd data is damaged: ${errors.trim()}`);
  };
  return { input: child.stdin as Writable, output: child.stdout as Readable, end };
}
