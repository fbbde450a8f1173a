// A resumable download file. Its hash is updated incrementally, so that nothing is read twice.
import type { Hash } from 'node:crypto';
import { constants } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import {
  errorMessage,
  isDiskFull,
  OrdinalError,
  systemErrorCode,
} from '../../../../core/base/errors.ts';
import { hashFor, isHashOf } from '../digest.ts';

export interface PartialFile {
  /** Bytes that are there. */
  readonly length: number;
  append(chunk: Uint8Array): Promise<void>;
  /** Empties the file. */
  clear(): Promise<void>;
  /** Checks the digest. Nothing can be appended afterwards. */
  isComplete(): boolean;
  close(): Promise<void>;
}

const READ_BYTES = 1024 * 1024;

/** This function and all methods throw OrdinalError `ORD_IMAGE_FILE` on disk errors. */
export async function openPartialFile(
  file: string,
  { digest, size, signal }: { digest: string; size: number; signal: AbortSignal },
): Promise<PartialFile> {
  const guard = async <T>(work: Promise<T>): Promise<T> => {
    try {
      return await work;
    } catch (cause) {
      throw fileError(file, cause);
    }
  };
  const handle = await guard(open(file, constants.O_RDWR | constants.O_CREAT, 0o600));
  let hash = hashFor(digest);
  let length = 0;

  const clear = async () => {
    await guard(handle.truncate(0));
    hash = hashFor(digest);
    length = 0;
  };

  try {
    const found = (await guard(handle.stat())).size;
    if (found > size) await clear();
    else length = await guard(hashPart(handle, { found, hash, signal }));
  } catch (error) {
    await handle.close();
    throw error;
  }

  return {
    get length() {
      return length;
    },
    async append(chunk) {
      const written = guard(writeAll(handle, chunk, length));
      hash.update(chunk);
      await written;
      length += chunk.length;
    },
    clear,
    isComplete: () => length === size && isHashOf(hash, digest),
    close: () => handle.close(),
  };
}

async function hashPart(
  handle: FileHandle,
  { found, hash, signal }: { found: number; hash: Hash; signal: AbortSignal },
): Promise<number> {
  const buffer = Buffer.allocUnsafe(Math.min(found, READ_BYTES));
  let position = 0;
  while (position < found) {
    signal.throwIfAborted();
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, position);
    if (bytesRead === 0) break;
    hash.update(buffer.subarray(0, bytesRead));
    position += bytesRead;
  }
  return position;
}

async function writeAll(handle: FileHandle, chunk: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < chunk.length;) {
    const { bytesWritten } = await handle.write(chunk, done, chunk.length - done, position + done);
    done += bytesWritten;
  }
}

function fileError(file: string, cause: unknown): unknown {
  const code = systemErrorCode(cause);
  // An error without a system error code, such as an abort, is not a file error and is passed on.
  if (code === undefined || !/^E[A-Z]+$/.test(code)) return cause;
  const isFull = isDiskFull(cause);
  const message = `cannot write ${file}: ${isFull ? 'the disk is full' : errorMessage(cause)}`;
  const action = isFull ? 'Free some space, or remove images that are not needed.' : undefined;
  return new OrdinalError('ORD_IMAGE_FILE', message, { ...(action ? { action } : {}), cause });
}
