// An in-memory disk for the log's node:fs calls. It can fill up, fail or lose power at any call.
// After a power cut, unsynced names and sectors survive at random.
import type { Random } from '../../../core/base/random.ts';

const BLOCK_BYTES = 4096;
/** The unit of atomic writes. */
const SECTOR_BYTES = 512;

class File {
  data = Buffer.alloc(0);
  /** The durable content. */
  synced = Buffer.alloc(0);
}

/**
 * A simulated power cut. It stops the program that uses the disk, because none of the program's
 * disk calls returns afterwards.
 */
export class PowerCut extends Error {}

function fault(code: string, call: string): Error {
  return Object.assign(new Error(`${code}: ${call}`), { code });
}

export class ModelDisk {
  readonly #random: Random;
  /** By path; `undefined` names a directory. */
  #names = new Map<string, File | undefined>();
  #syncedNames = new Map<string, File | undefined>();
  /** The changes to directory entries since the last directory sync, in order. */
  #changes: ((names: Map<string, File | undefined>) => void)[] = [];
  readonly #open = new Map<number, File>();
  #descriptors = 2;
  /** Blocks that are left for the log and others. */
  freeBlocks = Infinity;
  /** One in this many calls fails. 0 disables failures. */
  failsOneIn = 0;
  /** Calls until the power is cut. */
  callsToLive = Infinity;
  calls = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Simulates a restart. If only the program was killed, all writes survive. After a power cut,
   * unsynced changes are lost at random.
   */
  restart({ isKilled }: { isKilled: boolean }): void {
    this.callsToLive = Infinity;
    this.failsOneIn = 0;
    this.#open.clear();
    const used = () => [...new Set(this.#names.values())].reduce(sumOfBlocks, 0);
    const before = used();
    if (!isKilled) {
      const kept = this.#random.integer(this.#changes.length + 1);
      for (const change of this.#changes.slice(0, kept)) change(this.#syncedNames);
      this.#names = new Map(this.#syncedNames);
      for (const file of new Set(this.#names.values())) if (file) this.#tear(file);
      this.#changes = [];
    }
    // Other programs may have taken the freed space.
    this.freeBlocks = Math.max(this.freeBlocks + before - used(), 0);
  }

  /**
   * Simulates a torn write: each sector randomly has either its synced content or its latest
   * content.
   */
  #tear(file: File): void {
    const size = this.#random.integer(2) === 0 ? file.data.length : file.synced.length;
    const torn = Buffer.alloc(size);
    file.synced.copy(torn);
    for (let at = 0; at < size; at += SECTOR_BYTES) {
      const sector = file.data.subarray(at, at + SECTOR_BYTES);
      if (this.#random.integer(2) === 0) sector.copy(torn, at);
    }
    file.data = torn;
    file.synced = Buffer.from(torn);
  }

  /**
   * Called at the start of every file system call, to count it and to inject a power cut or an I/O
   * error.
   */
  enter(call: string): void {
    this.calls++;
    if (this.callsToLive <= 0 || --this.callsToLive <= 0) throw new PowerCut(call);
    if (this.failsOneIn > 0 && this.#random.integer(this.failsOneIn) === 0) {
      throw fault('EIO', call);
    }
  }

  at(path: string, call = 'open'): File {
    const file = this.#names.get(path);
    if (!file) throw fault(this.#names.has(path) ? 'EISDIR' : 'ENOENT', `${call} '${path}'`);
    return file;
  }

  has(path: string): boolean {
    return this.#names.has(path);
  }

  list(directory: string): string[] {
    const prefix = `${directory}/`;
    return [...this.#names.keys()]
      .filter((path) => path.startsWith(prefix))
      .map((path) => path.slice(prefix.length))
      .filter((name) => !name.includes('/'));
  }

  makeDirectory(path: string): void {
    this.#names.set(path, undefined);
    this.#syncedNames.set(path, undefined);
  }

  /** A new, empty file of this name. */
  create(path: string): File {
    const file = this.#names.get(path) ?? new File();
    this.#resize(file, 0);
    this.#change((names) => void names.set(path, file));
    return file;
  }

  rename(from: string, to: string): void {
    const file = this.at(from, 'rename');
    const replaced = this.#names.get(to);
    this.#change((names) => {
      names.delete(from);
      names.set(to, file);
    });
    if (replaced && replaced !== file) this.#release(replaced);
  }

  remove(path: string, isForced: boolean): void {
    if (!this.#names.has(path) && isForced) return;
    const file = this.at(path, 'rm');
    this.#change((names) => void names.delete(path));
    this.#release(file);
  }

  #change(change: (names: Map<string, File | undefined>) => void): void {
    change(this.#names);
    this.#changes.push(change);
  }

  #release(file: File): void {
    this.freeBlocks += blocksOf(file.data.length);
  }

  syncNames(): void {
    for (const change of this.#changes) change(this.#syncedNames);
    this.#changes = [];
  }

  sync(file: File): void {
    file.synced = Buffer.from(file.data);
  }

  openFile(path: string): number {
    this.#open.set(++this.#descriptors, this.at(path));
    return this.#descriptors;
  }

  opened(descriptor: number): File {
    const file = this.#open.get(descriptor);
    if (!file) throw fault('EBADF', 'write');
    return file;
  }

  closeFile(descriptor: number): void {
    this.#open.delete(descriptor);
  }

  truncate(file: File, size: number): void {
    this.#resize(file, size);
  }

  /** Returns the number of bytes written, which is less than requested if the disk fills up. */
  write(file: File, bytes: Buffer, at: number): number {
    const most = (blocksOf(file.data.length) + this.freeBlocks) * BLOCK_BYTES - at;
    const count = Math.min(bytes.length, most);
    if (count <= 0 && bytes.length > 0) throw fault('ENOSPC', 'write');
    if (at + count > file.data.length) this.#resize(file, at + count);
    bytes.copy(file.data, at, 0, count);
    return count;
  }

  #resize(file: File, size: number): void {
    const more = blocksOf(size) - blocksOf(file.data.length);
    if (more > 0 && more > this.freeBlocks) throw fault('ENOSPC', 'truncate');
    this.freeBlocks -= more;
    const data = Buffer.alloc(size);
    file.data.copy(data);
    file.data = data;
  }

  /** The free space and the block size, as `statfs` and `stat` report them. */
  get space() {
    return { bavail: Math.min(this.freeBlocks, 2 ** 40), bsize: BLOCK_BYTES };
  }

  blocks(path: string): number {
    return (blocksOf(this.at(path, 'stat').data.length) * BLOCK_BYTES) / 512;
  }

  /** The number of bytes of an interrupted write that reach the disk. */
  partOf(count: number): number {
    return this.#random.integer(count + 1);
  }
}

const sumOfBlocks = (sum: number, file: File | undefined) => sum + blocksOf(file?.data.length ?? 0);

const blocksOf = (bytes: number) => Math.ceil(bytes / BLOCK_BYTES);
