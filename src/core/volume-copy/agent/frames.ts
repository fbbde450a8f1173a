// The protocol between sender and receiver. Each frame has a JSON message and a binary payload.
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

export interface Stat {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeUs: number;
}

export interface Entry extends Stat {
  /**
   * `link`: a hard link. `packed`: entries that only tar can create: pipes, devices, and files with
   * extended attributes or ACLs. `raw`: a volume without a file system.
   */
  readonly type: 'file' | 'directory' | 'symlink' | 'link' | 'packed' | 'socket' | 'raw';
  readonly size: number;
  /** The target of a symbolic or hard link. */
  readonly to?: string | undefined;
}

export interface PassResult {
  /** The size of all files. */
  readonly totalBytes: number;
  /** The bytes that differed, and so were sent. */
  readonly sentBytes: number;
  /** No file changed during the pass. Only the last pass checks this. */
  readonly isQuiet: boolean;
  /** From the receiver: the paths whose owner it could not set. */
  readonly unowned?: readonly string[];
}

/**
 * A message between sender and receiver. Each path begins with its volume's number, and stores one
 * byte of the file name in each character.
 */
export type Message =
  // From the receiver.
  | { op: 'key'; key: string }
  | { op: 'have'; path: string; entry: Entry; hashes: string[] }
  | { op: 'ready' }
  // From the command.
  | { op: 'pass'; isLast: boolean }
  // From the sender.
  | { op: 'remove' | 'directory'; path: string }
  | { op: 'rename' | 'link' | 'symlink'; path: string; to: string }
  | { op: 'open'; path: string; size?: number }
  | { op: 'block'; at: number; mayHaveHoles: boolean }
  | { op: 'stat'; path: string; stat: Stat; isSymlink: boolean }
  | { op: 'archive' | 'flush' }
  | { op: 'unpacked'; paths: string[] }
  // From the sender. The receiver echoes it once it has applied all earlier messages.
  | { op: 'end'; result: PassResult };

export interface Frame {
  readonly message: Message;
  readonly bytes: Buffer;
}

export type Send = (message: Message, bytes?: Buffer) => Promise<void>;

/** A frame whose payload is a compressed run of frames, `bytes` long when decompressed. */
interface Bundle {
  readonly op: 'bundle';
  readonly bytes: number;
}

const HEAD_BYTES = 8;
const NO_BYTES = Buffer.alloc(0);
/**
 * Frames are compressed and written together, because a small file is three frames, each call of
 * the compressor has a fixed cost, and each write passes two API servers and the command.
 */
const BUNDLE_BYTES = 128 * 1024;
const FAST = { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } };

export function encodeFrame(message: Message | Bundle, bytes: Buffer = NO_BYTES): Buffer {
  const text = JSON.stringify(message);
  const textBytes = Buffer.byteLength(text);
  const frame = Buffer.allocUnsafe(HEAD_BYTES + textBytes + bytes.length);
  frame.writeUInt32BE(textBytes, 0);
  frame.writeUInt32BE(bytes.length, 4);
  frame.write(text, HEAD_BYTES);
  frame.set(bytes, HEAD_BYTES + textBytes);
  return frame;
}

/**
 * Returns a function that sends frames in bundles. A bundle is written when it is full, or when the
 * caller waits for something else. `write` resolves when it can take more, and must not reject.
 */
export function frameWriter(write: (bundle: Buffer) => Promise<unknown>): Send {
  const frames: Buffer[] = [];
  let waitingBytes = 0;
  let idle: NodeJS.Immediate | undefined;
  let written: Promise<unknown> | undefined;
  const writeBundle = () => {
    clearImmediate(idle);
    const plain = Buffer.concat(frames.splice(0));
    waitingBytes = 0;
    const bundle = { op: 'bundle', bytes: plain.length } as const;
    written = write(encodeFrame(bundle, brotliCompressSync(plain, FAST)));
  };
  return async (message, bytes) => {
    const frame = encodeFrame(message, bytes);
    if (frames.push(frame) === 1) idle = setImmediate(writeBundle);
    waitingBytes += frame.length;
    if (waitingBytes >= BUNDLE_BYTES) writeBundle();
    await written;
  };
}

/** Opens bundles. Drops an incomplete frame at the end of the input. */
export async function* readFrames(input: AsyncIterable<Buffer>): AsyncGenerator<Frame> {
  let pieces: Buffer[] = [];
  let length = 0;
  let needed = HEAD_BYTES;
  for await (const piece of input) {
    pieces.push(piece);
    length += piece.length;
    if (length < needed) continue;
    let rest: Buffer = Buffer.concat(pieces);
    for (; rest.length >= (needed = frameEnd(rest, 0)); rest = rest.subarray(needed)) {
      for (const frame of framesAt(rest, 0)) yield frame;
    }
    pieces = [rest];
    length = rest.length;
  }
}

/** Where the frame that begins at `at` ends, or its head if that is incomplete. */
function frameEnd(bytes: Buffer, at: number): number {
  const headEnd = at + HEAD_BYTES;
  if (bytes.length < headEnd) return headEnd;
  return headEnd + bytes.readUInt32BE(at) + bytes.readUInt32BE(at + 4);
}

/** Appends the frame that begins at `at`, or all frames in it if it is a bundle. */
function framesAt(input: Buffer, at: number, frames: Frame[] = []): Frame[] {
  const textEnd = at + HEAD_BYTES + input.readUInt32BE(at);
  const message = JSON.parse(input.toString('utf8', at + HEAD_BYTES, textEnd)) as Message | Bundle;
  const end = frameEnd(input, at);
  const bytes = end === textEnd ? NO_BYTES : input.subarray(textEnd, end);
  if (message.op !== 'bundle') frames.push({ message, bytes });
  else {
    const chunkSize = Math.max(message.bytes + 1, constants.Z_MIN_CHUNK);
    const plain = brotliDecompressSync(bytes, { chunkSize, maxOutputLength: message.bytes });
    for (let next = 0; next < plain.length; next = frameEnd(plain, next)) {
      framesAt(plain, next, frames);
    }
  }
  return frames;
}
