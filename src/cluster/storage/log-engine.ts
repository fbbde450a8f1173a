// The store engine that writes commit groups to an append-only log. Each group becomes one frame,
// written with a single durable write. See log-format.ts for the file format, and log-writer.ts for
// compaction.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { OrdinalError, systemErrorCode } from '../../core/base/errors.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { systemRandom, type Random } from '../../core/base/random.ts';
import { lockDirectory, type DirectoryLock, type LockOptions } from './directory-lock.ts';
import { LogWriter } from './log-writer.ts';
import { openLog } from './open-log.ts';
import { readLog } from './read-log.ts';
import type { CommitGroup, StoreContents, StoreEngine } from './store-engine.ts';
import { StoreOpenError } from './store-errors.ts';

export interface LogEngineOptions extends LockOptions {
  readonly directory: string;
  readonly segmentBytes?: number | undefined;
  readonly random?: Random;
  /** See DiskStoreOptions. */
  readonly beforeWrite?: (() => void) | undefined;
}

/**
 * The size of a segment. One spare segment is preallocated. On a full disk, that is enough for
 * hours of heartbeats and for the deletions that free space.
 */
const SEGMENT_BYTES = 4 * 1024 * 1024;

/** An engine on the log in a directory. */
export function createLogEngine(options: LogEngineOptions): StoreEngine {
  return new LogEngine(options);
}

class LogEngine implements StoreEngine {
  readonly #options: LogEngineOptions;
  #lock: DirectoryLock | undefined;
  #writer: LogWriter | undefined;

  constructor(options: LogEngineOptions) {
    this.#options = options;
  }

  get isShort(): boolean {
    return this.#writer?.isShort ?? false;
  }

  get groupBytesMax(): number {
    return this.#writer?.groupBytesMax ?? Infinity;
  }

  async open(): Promise<StoreContents> {
    const { directory, segmentBytes = SEGMENT_BYTES, random = systemRandom } = this.#options;
    const { isTakenOver = false, beforeWrite = () => {} } = this.#options;
    try {
      mkdirSync(directory, { recursive: true });
      this.#lock = lock(directory, this.#options);
      const log = await openLog({ directory, segmentBytes, random, isTakenOver });
      this.#writer = new LogWriter(log, { directory, segmentBytes, beforeWrite });
      await this.#writer.begin();
      return { head: log.head, records: log.kept.sorted() };
    } catch (error) {
      await this.close();
      if (error instanceof OrdinalError) throw error;
      throw new StoreOpenError(directory, error);
    }
  }

  commit(group: CommitGroup): Promise<void> {
    return assertDefined(this.#writer, 'the open log').append(group);
  }

  read(): StoreContents {
    const { head, kept } = assertDefined(readLog(this.#options.directory), 'the log');
    return { head, records: kept.sorted() };
  }

  async close(): Promise<void> {
    await this.#writer?.close();
    this.#writer = undefined;
    this.#lock?.release();
    this.#lock = undefined;
  }
}

/**
 * Locks the directory. On a full disk, deletes a spare segment to make room for the lock file,
 * because the store has to open before users can delete objects to free space.
 */
function lock(directory: string, options: LockOptions): DirectoryLock {
  try {
    return lockDirectory(directory, options);
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOSPC') throw error;
    rmSync(join(directory, 'log.spare'), { force: true });
    return lockDirectory(directory, options);
  }
}
