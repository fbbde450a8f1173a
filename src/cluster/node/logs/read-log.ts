// Reads a container's log for `kubectl logs`: tail, since, limit, and following across rotation
// until the container has ended.
import { watch } from 'node:fs';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import type { LogOptions } from '../../../core/base/node-connection.ts';
import { closeLogFiles, openLogFiles, tailStart, type LogFile } from './log-files.ts';
import { LogLines } from './log-lines.ts';

export interface LogSource {
  readonly path: string;
  /** True once the container writes no more. */
  isEnded(): boolean;
  /** Calls the listener when `isEnded()` may have changed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

const CHUNK_BYTES = 64 * 1024;
/** The polling interval, in case file notifications are lost or not supported. */
const POLL_MS = 500;

/** A stream of the log; destroy it to stop. Errors of the disk end it with an error. */
export function readLog(source: LogSource, options: LogOptions, clock: Clock): Readable {
  const changes = new Changes(source, clock);
  const chunks = generate(source, options, changes);
  return new Readable({
    read() {
      chunks.next().then(
        ({ done, value }) => this.push(done === true ? null : value),
        (error: Error) => this.destroy(error),
      );
    },
    destroy(error, callback) {
      // Wakes a reader that waits for more, so that it can let go of its files.
      changes.close();
      chunks.return(undefined).then(() => callback(error), callback);
    },
  });
}

async function* generate(
  source: LogSource,
  options: LogOptions,
  changes: Changes,
): AsyncGenerator<Buffer, undefined> {
  const lines = new LogLines(options);
  let left = options.limitBytes ?? Infinity;
  try {
    for await (const chunk of followFiles(source, options, changes)) {
      const text = lines.push(chunk).subarray(0, left);
      if (text.length > 0) yield text;
      left -= text.length;
      if (left <= 0) return undefined;
    }
  } finally {
    changes.close();
  }
  return undefined;
}

/**
 * Yields the raw bytes of all files, and with `follow` also later output. Without `follow`, each
 * file is read only up to its size at opening, so that a growing log yields no extra lines.
 */
async function* followFiles(
  source: LogSource,
  { follow, tailLines }: LogOptions,
  changes: Changes,
): AsyncGenerator<Buffer> {
  let files = await openLogFiles(source.path);
  try {
    const from =
      tailLines === undefined ? { index: 0, offset: 0 } : await tailStart(files, tailLines);
    let offset = from.offset;
    files = await dropFirst(files, from.index);
    for (;;) {
      // Checks before reading, so that the read includes all output of a container that has exited.
      const ended = source.isEnded();
      for (;;) {
        const file = files[0];
        if (file === undefined) break;
        for await (const chunk of readFrom(file, offset, follow ? Infinity : file.size)) {
          offset += chunk.length;
          yield chunk;
        }
        if (files.length === 1) break;
        files = await dropFirst(files, 1);
        offset = 0;
      }
      if (!follow) return;
      const newer = await newerFiles(source.path, files.at(-1));
      files = [...files, ...newer];
      if (newer.length > 0) continue;
      if (ended) return;
      await changes.next();
      if (changes.closed) return;
    }
  } finally {
    await closeLogFiles(files);
  }
}

async function dropFirst(files: readonly LogFile[], count: number): Promise<LogFile[]> {
  await closeLogFiles(files.slice(0, count));
  return files.slice(count);
}

async function* readFrom({ handle }: LogFile, offset: number, end: number): AsyncGenerator<Buffer> {
  for (let at = offset; at < end;) {
    const length = Math.min(CHUNK_BYTES, end - at);
    const buffer = Buffer.alloc(length);
    const { bytesRead } = await handle.read(buffer, 0, length, at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** The log files newer than `last`, or all log files if rotation has deleted `last`. */
async function newerFiles(path: string, last: LogFile | undefined): Promise<LogFile[]> {
  const files = await openLogFiles(path);
  const known = files.findIndex(({ inode }) => inode === last?.inode);
  return dropFirst(files, known + 1);
}

/** Wakes a reader when the directory of the log or the state of the container changes. */
class Changes {
  readonly #clock: Clock;
  readonly #closers: (() => void)[] = [];
  #timer: Timer | undefined;
  #changed = false;
  #closed = false;
  #wake: (() => void) | undefined;

  constructor(source: LogSource, clock: Clock) {
    this.#clock = clock;
    this.#closers.push(source.onChange(() => this.#signal()));
    try {
      const watcher = watch(dirname(source.path), { persistent: false }, () => this.#signal());
      watcher.on('error', () => watcher.close());
      this.#closers.push(() => watcher.close());
    } catch {
      // If the directory cannot be watched, polling still detects changes.
    }
  }

  async next(): Promise<void> {
    if (!this.#changed && !this.#closed) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#timer = this.#clock.schedule(POLL_MS, resolve);
      });
      this.#timer?.cancel();
    }
    this.#changed = false;
  }

  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
    for (const close of this.#closers) close();
    this.#timer?.cancel();
    this.#wake?.();
  }

  #signal(): void {
    this.#changed = true;
    this.#wake?.();
  }
}
