// Writes a server's log to the terminal or, if detached, to a file. Neither a full disk nor a
// closed pipe may stop the server.
import { copyFileSync, fstatSync, ftruncateSync, rmSync, writeSync } from 'node:fs';

/** A full log is rotated to `server.log.1`, and only these two files are kept. */
const LOG_BYTES_MAX = 10 * 1024 * 1024;
const STANDARD_ERROR = 2;

export interface LogSinkOptions {
  /** The file to which stderr is redirected, if any. */
  readonly path: string | undefined;
  readonly bytesMax?: number;
  /** Default: standard error. */
  readonly descriptor?: number;
}

/** A function that writes a line, and never throws. */
export function createLogSink(options: LogSinkOptions): (line: string) => void {
  const { path, bytesMax = LOG_BYTES_MAX, descriptor = STANDARD_ERROR } = options;
  if (path === undefined) return (line) => void process.stderr.write(line);
  let lost = 0;
  let bytes = fstatSync(descriptor).size;
  return (line) => {
    try {
      if (bytes >= bytesMax) {
        rotate(path, descriptor);
        bytes = 0;
      }
      const note = lost > 0 ? `(${lost} lines are missing here: they could not be written)\n` : '';
      bytes += writeWhole(descriptor, `${note}${line}`);
      lost = 0;
    } catch {
      lost += 1;
    }
  };
}

/**
 * Rotates by copying and truncating, so that the descriptor stays valid for Node.js's crash output.
 */
function rotate(path: string, descriptor: number): void {
  const old = `${path}.1`;
  try {
    copyFileSync(path, old);
  } catch {
    rmSync(old, { force: true }); // no space for the copy
  }
  ftruncateSync(descriptor, 0);
}

/** Writes a whole line, or truncates the partial line if the write fails. */
function writeWhole(descriptor: number, text: string): number {
  const line = Buffer.from(text);
  const before = fstatSync(descriptor).size;
  try {
    for (let done = 0; done < line.length;) done += writeSync(descriptor, line, done);
  } catch (error) {
    ftruncateSync(descriptor, before);
    throw error;
  }
  return line.length;
}
