// Copies the log of a detached server to standard output, and can follow it.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { sleep, systemClock } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { printMessage } from '../../../core/shell/terminal-message.ts';
import { dataDirectory, type DataDirectory } from '../directory/data-directory.ts';
import { readServerRecord } from '../directory/server-record.ts';
import { assertNotRootCluster } from './root-cluster.ts';

export interface LogsOptions {
  readonly dataDir: string;
  readonly follow: boolean;
  /** The number of last lines to print. Undefined prints all. */
  readonly tail?: number;
}

const POLL_MS = 200;
const CHUNK_BYTES = 64 * 1024;

/** Resolves with the exit code. With `follow`, it never resolves. */
export async function logs({ dataDir, follow, tail }: LogsOptions): Promise<number> {
  const directory = dataDirectory(dataDir);
  assertNotRootCluster(directory, 'logs');
  let descriptor: number;
  try {
    descriptor = openSync(directory.logFile, 'r');
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    printMessage(`ordinal: there is no log in ${directory.root}`);
    return 1;
  }
  explainTerminal(directory);
  let position = tail === undefined ? 0 : startOfTail(descriptor, tail);
  for (;;) {
    position = await print(descriptor, position);
    if (!follow) break;
    await sleep(systemClock, POLL_MS);
    // A file that has shrunk was rotated, so it is read again from the start.
    if (fstatSync(descriptor).size < position) position = 0;
  }
  closeSync(descriptor);
  return 0;
}

function explainTerminal(directory: DataDirectory): void {
  const found = readServerRecord(directory);
  if (!found?.alive || found.record.options?.['detach'] !== false) return;
  printMessage('ordinal: the running server logs to its terminal; this log is from earlier runs');
}

/** Prints the file from `position`, and resolves with the end offset. */
async function print(descriptor: number, position: number): Promise<number> {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  let end = position;
  for (;;) {
    const length = readSync(descriptor, chunk, 0, chunk.length, end);
    if (length === 0) return end;
    end += length;
    const piece = Buffer.from(chunk.subarray(0, length));
    await new Promise((resolve) => process.stdout.write(piece, resolve));
  }
}

/** Where the last `lines` lines begin; read from the end, for a log may be long. */
function startOfTail(descriptor: number, lines: number): number {
  const chunk = Buffer.alloc(CHUNK_BYTES);
  const { size } = fstatSync(descriptor);
  if (lines === 0) return size;
  let left = lines;
  for (let end = size; end > 0;) {
    const start = Math.max(0, end - chunk.length);
    readSync(descriptor, chunk, 0, end - start, start);
    for (let index = end - start - 1; index >= 0; index--) {
      const isEndOfFile = start + index === size - 1;
      if (chunk[index] !== 0x0a || isEndOfFile) continue;
      left -= 1;
      if (left <= 0) return start + index + 1;
    }
    end = start;
  }
  return 0;
}
