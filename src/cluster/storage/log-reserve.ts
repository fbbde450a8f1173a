// The spare files in which the log continues when the current one is full. Their space is allocated
// beforehand, so that changes and deletions still work when other programs have filled the disk.
import { readdirSync } from 'node:fs';
import { open, rename, rm, stat, statfs, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { flushName } from './flush.ts';

/** Zeros are written in pieces of this size, with others' turns in between. */
const PIECE_BYTES = 1024 * 1024;
/** So many times its size must be free: we are not the ones who take the last of it. */
const FREE_FACTOR = 2;
const SPARE_NAME = /^log\.spare(\.\d+)?$/;
/** What `stat` counts the taken space in. */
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
  /** Called before names of files change; what it throws refuses it. */
  readonly beforeWrite: () => void;
}

export class LogReserve {
  readonly #directory: string;
  readonly #bytes: number;
  readonly #beforeWrite: () => void;
  /** Names of those that are ready. */
  readonly #spares: string[];
  #wanted = 1;
  #isShort = false;
  #isClosing = false;
  /** All changes of files, one after the other. */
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

  /** Looks how much room the disk has. */
  look(): Promise<void> {
    return this.#queue(() => this.#look());
  }

  /** Looks how much room the disk has, and makes so many files if it can. Never throws. */
  prepare(wanted: number): Promise<void> {
    this.#wanted = wanted;
    return this.#queue(async () => {
      await this.#look();
      while (this.count < this.#wanted && !this.#isShort && !this.#isClosing) await this.#make();
      // One more may have been needed for a moment.
      while (this.count > this.#wanted + 1 && !this.#isShort) await this.#drop();
    }).catch(() => {});
  }

  /** Turns one of them into the file at `path`, durably. Throws DiskFullError. */
  moveTo(path: string): Promise<void> {
    return this.#queue(async () => {
      await this.#look();
      if (this.count === 0 && !this.#isShort) await this.#make();
      const name = this.#spares.at(-1);
      if (name === undefined) throw new DiskFullError(this.#directory);
      this.#beforeWrite();
      await rename(join(this.#directory, name), path);
      this.#spares.pop();
      await flushName(path);
    });
  }

  /** Takes a file that the log needs no more. What can't be removed is when the store is opened. */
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
    let [name, number] = ['log.spare', 1];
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
      await flushName(join(this.#directory, name));
      this.#spares.push(name);
      await this.#look();
    } catch (error) {
      this.#isShort = true;
      throw error;
    } finally {
      await rm(staging, { force: true });
    }
  }

  /** False when the log was closed in the meantime. */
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
