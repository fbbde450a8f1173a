// The spare files in which the log continues when the current one is full. Their space is allocated
// beforehand, so that changes and deletions still work when other programs have filled the disk.
import { readdirSync } from 'node:fs';
import { open, rename, rm, stat, statfs, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { flushDirectoryEntry } from './flush.ts';

/** Zeros are written in chunks of this size, so that other I/O can run in between. */
const PIECE_BYTES = 1024 * 1024;
/** A spare is created only if this multiple of its size is free, so that we never fill the disk. */
const FREE_FACTOR = 2;
const SPARE_NAME = /^log\.spare(\.\d+)?$/;
/** The unit of `stat.blocks`. */
const BLOCK_BYTES = 512;

export class DiskFullError extends Error {
  override name = 'DiskFullError';
  readonly code = 'ENOSPC';
  constructor(directory: string) {
    super(`ENOSPC: no space left on device, write '${directory}'`);
  }
}

export interface ReserveOptions {
  readonly directory: string;
  readonly segmentBytes: number;
  /** Called before any file name changes. It can throw to refuse the change. */
  readonly beforeWrite: () => void;
}

export class LogReserve {
  readonly #directory: string;
  readonly #bytes: number;
  readonly #beforeWrite: () => void;
  /** The file names of the available spares. */
  readonly #spares: string[];
  #wanted = 1;
  #isShort = false;
  #isClosing = false;
  /** Serializes all file operations. */
  #work: Promise<void> = Promise.resolve();

  constructor({ directory, segmentBytes, beforeWrite }: ReserveOptions) {
    this.#directory = directory;
    this.#bytes = segmentBytes;
    this.#beforeWrite = beforeWrite;
    this.#spares = readdirSync(directory).filter((name) => SPARE_NAME.test(name));
  }

  /** The number of spare files in which the log can continue. */
  get count(): number {
    return this.#spares.length;
  }

  /** True while the disk has no room for more files. */
  get isShort(): boolean {
    return this.#isShort;
  }

  /** Checks the free disk space. */
  look(): Promise<void> {
    return this.#queue(() => this.#look());
  }

  /** Checks the free space, and creates spares up to `wanted` if possible. Never throws. */
  prepare(wanted: number): Promise<void> {
    this.#wanted = wanted;
    return this.#queue(async () => {
      await this.#look();
      while (this.count < this.#wanted && !this.#isShort && !this.#isClosing) await this.#make();
      // Keep one surplus spare, because the need fluctuates.
      while (this.count > this.#wanted + 1 && !this.#isShort) await this.#drop();
    }).catch(() => {});
  }

  /** Durably renames a spare to `path`. Throws DiskFullError. */
  moveTo(path: string): Promise<void> {
    return this.#queue(async () => {
      await this.#look();
      if (this.count === 0 && !this.#isShort) await this.#make();
      const name = this.#spares.at(-1);
      if (name === undefined) throw new DiskFullError(this.#directory);
      this.#beforeWrite();
      await rename(join(this.#directory, name), path);
      this.#spares.pop();
      await flushDirectoryEntry(path);
    });
  }

  /**
   * Recycles or deletes an obsolete segment. If that fails, it is deleted when the store next
   * opens.
   */
  give(path: string): void {
    const keepOrRemove = async () => {
      const { blocks } = await stat(path);
      this.#beforeWrite();
      const isNeeded = this.#isShort || this.count < this.#wanted;
      if (!isNeeded || blocks * BLOCK_BYTES < this.#bytes) return rm(path);
      await truncate(path, this.#bytes);
      const name = this.#freeName();
      await rename(path, join(this.#directory, name));
      this.#spares.push(name);
    };
    this.#queue(keepOrRemove).catch(() => {});
  }

  /** Resolves when nothing is under way. */
  idle(): Promise<void> {
    return this.#work;
  }

  close(): Promise<void> {
    this.#isClosing = true;
    return this.#work;
  }

  /** Runs `work` after all that came before it. */
  #queue(work: () => Promise<void>): Promise<void> {
    const done = this.#work.then(work);
    this.#work = done.catch(() => {});
    return done;
  }

  async #look(): Promise<void> {
    const { bavail, bsize } = await statfs(this.#directory);
    this.#isShort = bavail * bsize < FREE_FACTOR * this.#bytes;
  }

  async #drop(): Promise<void> {
    this.#beforeWrite();
    const name = this.#spares.pop() ?? '';
    await rm(join(this.#directory, name), { force: true });
  }

  #freeName(): string {
    let name = 'log.spare';
    let number = 1;
    while (this.#spares.includes(name)) name = `log.spare.${++number}`;
    return name;
  }

  async #make(): Promise<void> {
    const staging = join(this.#directory, 'log.spare.new');
    this.#beforeWrite();
    try {
      if (!(await this.#fill(staging))) return;
      this.#beforeWrite();
      const name = this.#freeName();
      await rename(staging, join(this.#directory, name));
      await flushDirectoryEntry(join(this.#directory, name));
      this.#spares.push(name);
      await this.#look();
    } catch (error) {
      this.#isShort = true;
      throw error;
    } finally {
      await rm(staging, { force: true });
    }
  }

  /** Creates a file filled with zeros. Returns false if the log was closed in the meantime. */
  async #fill(path: string): Promise<boolean> {
    const file = await open(path, 'w', 0o600);
    try {
      const zeros = Buffer.alloc(Math.min(PIECE_BYTES, this.#bytes));
      for (let written = 0; written < this.#bytes && !this.#isClosing; written += zeros.length) {
        await file.writeFile(zeros);
      }
      await file.datasync();
      return !this.#isClosing;
    } finally {
      await file.close();
    }
  }
}
