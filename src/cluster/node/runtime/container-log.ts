// Converts a container's raw output files into a rotated log in CRI format. A `kill -9` of the
// kubelet neither loses nor duplicates a line: a checkpoint records the offsets in the raw files
// and the length of the log, and anything beyond it is truncated and read again.
import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { sleep, monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { CommandRunner } from './command-runner.ts';
import { readRecord, writeRecord } from './disk-record.ts';

/** As the kubelet's containerLogMaxSize and containerLogMaxFiles. */
const LOG_BYTES_MAX = 10 * 1024 * 1024;
const LOG_FILES_MAX = 5;
/** Longer lines are split into parts tagged `P`, as containerd does. */
const LINE_BYTES_MAX = 16 * 1024;
/** The size of one read, so that a busy container does not hold up the others. */
const CHUNK_BYTES = 64 * 1024;
/** Disk space of raw output is freed in steps of this size. */
const PUNCH_BYTES = 8 * 1024 * 1024;
/** The maximum amount of earlier output that is replayed to a client that attaches late. */
const REPLAY_BYTES_MAX = 1024 * 1024;
const CHECKPOINT_DELAY_MS = 200;
const RETRY_DELAY_MS = 1000;
/**
 * How long to wait for the output relays, which exit with the container. The limit keeps a hung
 * disk from delaying the container's termination.
 */
const RELAY_WAIT_MS_MAX = 2000;
const RELAY_POLL_MS = 2;

/**
 * One buffer for all reads. With a new buffer for each read, V8 ran a full garbage collection every
 * few seconds.
 */
const scratch = Buffer.allocUnsafe(CHUNK_BYTES);

export type StreamName = 'stdout' | 'stderr';
export type OutputListener = (stream: StreamName, bytes: Buffer) => void;

interface RawStream {
  readonly name: StreamName;
  readonly path: string;
  readonly fd: number;
  /** Read and written to the log up to here. */
  offset: number;
  /** Shown to listeners up to here. */
  seen: number;
  /** Freed by hole punching up to here. */
  punched: number;
}

interface Checkpoint {
  readonly stdout: number;
  readonly stderr: number;
  readonly logBytes: number;
  readonly complete: boolean;
}

export interface ContainerLogOptions {
  /** Directory of the container: raw files `out` and `err`, FIFOs `o` and `e`. */
  readonly dir: string;
  readonly logPath: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly runner: CommandRunner;
  /** Tests use smaller files. */
  readonly logBytesMax?: number;
}

export class ContainerLog {
  readonly #options: ContainerLogOptions;
  readonly #logBytesMax: number;
  readonly #listeners = new Set<OutputListener>();
  #streams: RawStream[] = [];
  #logFd = -1;
  #logBytes = 0;
  #state: 'new' | 'open' | 'closed' = 'new';
  #pumping = false;
  #checkpointTimer: Timer | undefined;

  constructor(options: ContainerLogOptions) {
    this.#options = options;
    this.#logBytesMax = options.logBytesMax ?? LOG_BYTES_MAX;
  }

  /** Resumes at the last checkpoint. */
  open(): void {
    const { dir, logPath } = this.#options;
    const checkpoint = readRecord<Checkpoint>(join(dir, 'log.json'));
    if (this.#state !== 'new' || checkpoint?.complete) return;
    const raw = (name: StreamName, file: string): RawStream => {
      const offset = checkpoint?.[name] ?? 0;
      const path = join(dir, file);
      const fd = openSync(path, constants.O_RDONLY | constants.O_CREAT, 0o600);
      return { name, path, fd, offset, seen: offset, punched: offset };
    };
    this.#streams = [raw('stdout', 'out'), raw('stderr', 'err')];
    mkdirSync(dirname(logPath), { recursive: true });
    this.#openLog();
    if (this.#logBytes > (checkpoint?.logBytes ?? 0)) this.#cutLog(checkpoint?.logBytes ?? 0);
    this.#state = 'open';
    this.pump();
  }

  /** Copies what is new; call it when a raw file has changed. */
  pump(): void {
    if (this.#state !== 'open' || this.#pumping) return;
    try {
      const more = this.#streams.map((raw) => this.#copy(raw, false)).includes(true);
      if (more) this.#pumpSoon();
    } catch (error) {
      // After an error such as a full disk, the output stays in the raw files and is copied by the
      // retry.
      const { logger, clock, logPath } = this.#options;
      logger.warn('cannot write the container log', { logPath, error: errorMessage(error) });
      clock.schedule(RETRY_DELAY_MS, () => this.pump());
    }
  }

  /**
   * Calls back with output from now on, or from the start (as far as it is still there); returns
   * the unsubscriber.
   */
  subscribe(listener: OutputListener, { fromStart }: { fromStart: boolean }): () => void {
    const isFirst = this.#listeners.size === 0;
    for (const raw of this.#streams) {
      if (fromStart) replay(raw, listener);
      else if (isFirst) raw.seen = fstatSync(raw.fd).size;
    }
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Call it when the container has ended: writes all that is left and deletes the raw files. */
  async finish(): Promise<void> {
    if (this.#state !== 'open') return;
    await this.#relaysEnded();
    try {
      for (const raw of this.#streams) {
        while (this.#copy(raw, true)) {
          // Yield to the event loop: gigabytes may be left.
          await new Promise<void>((resolve) => void setImmediate(resolve));
          if (this.#state !== 'open') return;
        }
      }
      this.#checkpoint(true);
      for (const raw of this.#streams) rmSync(raw.path, { force: true });
    } catch (error) {
      const { logger, logPath } = this.#options;
      logger.warn('cannot write the end of the container log', {
        logPath,
        error: errorMessage(error),
      });
    }
    this.#release();
  }

  /** Closes the files. A new instance for the same directory can continue the log later. */
  close(): void {
    if (this.#state !== 'open') return;
    this.#checkpoint(false);
    this.#release();
  }

  /**
   * Copies one chunk and returns whether there may be more. `atEnd` includes an unterminated last
   * line.
   */
  #copy(raw: RawStream, atEnd: boolean): boolean {
    const length = readSync(raw.fd, scratch, 0, CHUNK_BYTES, raw.offset);
    if (length === 0) return false;
    const chunk = scratch.subarray(0, length);
    this.#show(raw, chunk);
    const flush = atEnd && length < CHUNK_BYTES;
    const stamp = new Date(this.#options.clock.now()).toISOString().replace('Z', '000000Z');
    const { consumed, log } = formatLines(chunk, { prefix: `${stamp} ${raw.name}`, flush });
    if (consumed > 0) {
      this.#append(log);
      raw.offset += consumed;
      this.#checkpointSoon();
      this.#rotate();
      this.#punch(raw);
    }
    return length === CHUNK_BYTES;
  }

  #show(raw: RawStream, chunk: Buffer): void {
    const end = raw.offset + chunk.length;
    if (end <= raw.seen) return;
    const from = Math.max(raw.seen - raw.offset, 0);
    raw.seen = end;
    if (this.#listeners.size === 0) return;
    const fresh = Buffer.from(chunk.subarray(from));
    for (const listener of this.#listeners) listener(raw.name, fresh);
  }

  #append(bytes: Buffer): void {
    try {
      for (let done = 0; done < bytes.length;) {
        done += writeSync(this.#logFd, bytes, done, bytes.length - done);
      }
      this.#logBytes += bytes.length;
    } catch (error) {
      this.#cutLog(this.#logBytes);
      throw error;
    }
  }

  #rotate(): void {
    if (this.#logBytes < this.#logBytesMax) return;
    const { logPath } = this.#options;
    // Checkpoint first, because recovery truncates only the newest file.
    this.#checkpoint(false);
    closeSync(this.#logFd);
    rmSync(`${logPath}.${LOG_FILES_MAX - 1}`, { force: true });
    for (let number = LOG_FILES_MAX - 2; number >= 0; number--) {
      renameIfPresent(number === 0 ? logPath : `${logPath}.${number}`, `${logPath}.${number + 1}`);
    }
    this.#openLog();
    this.#checkpoint(false);
  }

  #openLog(): void {
    const { logPath } = this.#options;
    this.#logFd = openSync(logPath, 'a', 0o640);
    this.#logBytes = fstatSync(this.#logFd).size;
  }

  #cutLog(bytes: number): void {
    ftruncateSync(this.#logFd, bytes);
    this.#logBytes = bytes;
  }

  #checkpointSoon(): void {
    this.#checkpointTimer ??= this.#options.clock.schedule(CHECKPOINT_DELAY_MS, () => {
      if (this.#state === 'open') this.#checkpoint(false);
    });
  }

  #checkpoint(complete: boolean): void {
    this.#checkpointTimer?.cancel();
    this.#checkpointTimer = undefined;
    const [stdout, stderr] = this.#streams;
    const checkpoint: Checkpoint = {
      stdout: stdout?.offset ?? 0,
      stderr: stderr?.offset ?? 0,
      logBytes: this.#logBytes,
      complete,
    };
    writeRecord(join(this.#options.dir, 'log.json'), checkpoint);
  }

  /**
   * Frees the disk space of copied output by punching a hole. The file keeps its length, so the
   * container's writes and our offsets stay valid.
   */
  #punch(raw: RawStream): void {
    if (raw.offset - raw.punched < PUNCH_BYTES) return;
    this.#checkpoint(false);
    const range = ['--offset', `${raw.punched}`, '--length', `${raw.offset - raw.punched}`];
    raw.punched = raw.offset;
    const { runner, logger } = this.#options;
    runner.run(['fallocate', '--punch-hole', ...range, raw.path]).then(
      ({ exitCode, stderr }) =>
        exitCode !== 0 &&
        logger.debug('cannot free the disk space of a raw container log', { stderr }),
      (error: unknown) =>
        logger.debug('cannot free the disk space of a raw container log', {
          error: errorMessage(error),
        }),
    );
  }

  #pumpSoon(): void {
    this.#pumping = true;
    setImmediate(() => {
      this.#pumping = false;
      this.pump();
    });
  }

  async #relaysEnded(): Promise<void> {
    const { dir, clock } = this.#options;
    const deadlineMs = monotonicMs(clock) + RELAY_WAIT_MS_MAX;
    const running = () => hasReader(join(dir, 'o')) || hasReader(join(dir, 'e'));
    while (running() && monotonicMs(clock) < deadlineMs) await sleep(clock, RELAY_POLL_MS);
  }

  #release(): void {
    this.#state = 'closed';
    this.#checkpointTimer?.cancel();
    this.#listeners.clear();
    for (const raw of this.#streams) closeSync(raw.fd);
    closeSync(this.#logFd);
  }
}

/** Calls back with the earlier output, and from then on with new output as it arrives. */
function replay(raw: RawStream, listener: OutputListener): void {
  raw.seen = fstatSync(raw.fd).size;
  const start = Math.max(raw.punched, raw.seen - REPLAY_BYTES_MAX);
  const bytes = Buffer.alloc(raw.seen - start);
  const length = readSync(raw.fd, bytes, 0, bytes.length, start);
  if (length > 0) listener(raw.name, bytes.subarray(0, length));
}

/**
 * Formats the complete lines of `chunk`, and parts of overlong lines, as CRI log lines. With
 * `flush`, an unterminated last line is included. Works on a latin1 string to avoid a buffer per
 * line.
 */
function formatLines(
  chunk: Buffer,
  { prefix, flush }: { prefix: string; flush: boolean },
): { consumed: number; log: Buffer } {
  const text = chunk.toString('latin1');
  let log = '';
  let position = 0;
  while (position < text.length) {
    const newline = text.indexOf('\n', position);
    const end = newline < 0 ? text.length : newline;
    if (end - position > LINE_BYTES_MAX) {
      log += `${prefix} P ${text.slice(position, position + LINE_BYTES_MAX)}\n`;
      position += LINE_BYTES_MAX;
    } else if (newline >= 0) {
      log += `${prefix} F ${text.slice(position, newline + 1)}`;
      position = newline + 1;
    } else {
      if (!flush) break;
      log += `${prefix} P ${text.slice(position)}\n`;
      position = text.length;
    }
  }
  return { consumed: position, log: Buffer.from(log, 'latin1') };
}

function renameIfPresent(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch {
    // That rotated file does not exist yet.
  }
}

/**
 * True while some process reads the FIFO: only then can it be opened for writing without waiting.
 */
function hasReader(fifo: string): boolean {
  try {
    closeSync(openSync(fifo, constants.O_WRONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}
