// Where a server's log lines go: the terminal, or the file of a detached server. No disk that is
// full, and no reader that went away, may end the server.
import { copyFileSync, fstatSync, ftruncateSync, rmSync, writeSync } from 'node:fs';

/** A full log is put aside as `server.log.1`; the two together are what logs may take. */
const LOG_BYTES_MAX = 10 * 1024 * 1024;
const STANDARD_ERROR = 2;

export interface LogSinkOptions {
  /** The file behind standard error; undefined if that is something else. */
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
        putAside(path, descriptor);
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

/** The descriptor stays, for what the runtime writes to it in its last moment: so it is a copy. */
function putAside(path: string, descriptor: number): void {
  const old = `${path}.1`;
  try {
    copyFileSync(path, old);
  } catch {
    rmSync(old, { force: true }); // no room for two
  }
  ftruncateSync(descriptor, 0);
}

/** Takes back what was written of a line that did not fit. */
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
