// Reads files and streams whose size and type cannot be trusted.
import { createHash } from 'node:crypto';
import { constants, open, stat, type FileHandle } from 'node:fs/promises';

/** Returns undefined for a device, a FIFO or a directory, which could block or never end. */
export async function openRegularFile(
  path: string,
): Promise<{ handle: FileHandle; size: number } | undefined> {
  const stats = await stat(path);
  if (!stats.isFile()) return undefined;
  // O_NONBLOCK matters only if the file is replaced with a FIFO between `stat` and `open`.
  return { handle: await open(path, constants.O_RDONLY | constants.O_NONBLOCK), size: stats.size };
}

/** Returns fewer bytes if the file ends earlier. */
export async function readRange(
  handle: FileHandle,
  { position, size }: { readonly position: number; readonly size: number },
): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(size);
  let length = 0;
  while (length < size) {
    const { bytesRead } = await handle.read(buffer, length, size - length, position + length);
    if (bytesRead === 0) break;
    length += bytesRead;
  }
  return buffer.subarray(0, length);
}

/**
 * The SHA-256 digest of a regular file of at most `bytesMax`, which is never in memory as a whole.
 */
export async function digestOfFile(path: string, bytesMax: number): Promise<string | undefined> {
  const opened = await openRegularFile(path);
  if (!opened) return undefined;
  const buffer = spareBuffers.pop() ?? Buffer.allocUnsafe(2 ** 21);
  try {
    const hash = createHash('sha256');
    for (let bytes = 0; bytes <= bytesMax;) {
      const { bytesRead } = await opened.handle.read(buffer, 0, buffer.length, bytes);
      if (bytesRead === 0) return hash.digest('hex');
      hash.update(buffer.subarray(0, bytesRead));
      bytes += bytesRead;
    }
    return undefined;
  } finally {
    spareBuffers.push(buffer);
    await opened.handle.close();
  }
}

/**
 * Buffers for reuse. Allocating a new one for each file would take half as long as computing the
 * file's digest.
 */
const spareBuffers: Buffer[] = [];

/** Returns undefined, and closes the stream, as soon as it has more than `bytesMax`. */
export async function readStreamUpTo(
  stream: AsyncIterable<Buffer>,
  bytesMax: number,
): Promise<Buffer | undefined> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of stream) {
    bytes += piece.length;
    if (bytes > bytesMax) return undefined;
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
