// A random writer on a simulated disk that fills up, fails or loses power. It tracks what the store
// must contain and which writes it must accept.
import { systemErrorCode } from '../../../core/base/errors.ts';
import { seededRandom, type Random } from '../../../core/base/random.ts';
import { nextEventLoopTurn } from '../commit-queue.ts';
import { createDiskStore } from '../disk-store.ts';
import type { Store } from '../store.ts';
import { ModelDisk } from './model-disk.ts';
import { useDisk } from './model-files.ts';

const DIRECTORY = '/data/store';
const SEGMENT_BYTES = 64 * 1024;
/**
 * The largest value, which has the same ratio to the segment size as a 1.5 MB value in a 4 MiB
 * segment.
 */
const VALUE_BYTES_MAX = (SEGMENT_BYTES * 3) / 8;
const AT_ONCE_MAX = 32;
const KEYS = 60;
const ROUNDS = 30;
/**
 * An operation with more disk calls than this counts as an endless loop. A write takes a few calls,
 * and compacting all segments a few hundred.
 */
const CALLS_MAX = 20_000;

type Mode = 'sound' | 'failing' | 'dying';

/** A key's possible values: the last acknowledged one, and writes with an unknown outcome. */
interface Expected {
  values: (Buffer | undefined)[];
}

class Run {
  readonly #random: Random;
  readonly #disk: ModelDisk;
  readonly #expected = new Map<string, Expected>();
  #store!: Store;
  #mode: Mode = 'sound';
  /**
   * True if the disk filled up while it was failing, so that the log could not create its spare
   * files in time.
   */
  #isUnprepared = false;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#disk = new ModelDisk(this.#random);
    this.#disk.freeBlocks = 32 + this.#random.integer(1000);
    this.#disk.makeDirectory('/data');
    useDisk(this.#disk);
  }

  async finish(): Promise<void> {
    await this.#start();
    for (let round = 0; round < ROUNDS; round++) {
      await this.#change();
      await this.#write();
    }
    await this.#restart();
    await this.#store.stop();
  }

  async #start(): Promise<void> {
    this.#store = createDiskStore({
      directory: DIRECTORY,
      segmentBytes: SEGMENT_BYTES,
      historyLimit: 20,
    });
    await this.#store.start();
    this.#compare();
  }

  /** Randomly restarts the store or changes the disk's free space or health. */
  async #change(): Promise<void> {
    const disk = this.#disk;
    switch (this.#random.integer(8)) {
      case 0:
        await this.#restart();
        break;
      case 1:
        // Let the log create its spare first, because filling a real disk takes longer than that.
        await this.#pause();
        disk.freeBlocks = this.#random.integer(8);
        break;
      case 2:
        disk.freeBlocks = this.#random.integer(1000);
        break;
      case 3:
        this.#mode = 'failing';
        disk.failsOneIn = 2 + this.#random.integer(60);
        break;
      case 4:
        this.#mode = 'dying';
        disk.callsToLive = 1 + this.#random.integer(80);
        break;
      default:
    }
    if (this.#mode === 'sound') this.#isUnprepared &&= !this.#hasRoom;
    else this.#isUnprepared ||= !this.#hasRoom;
  }

  get #hasRoom(): boolean {
    const { bavail, bsize } = this.#disk.space;
    return bavail * bsize > 4 * SEGMENT_BYTES;
  }

  async #pause(): Promise<void> {
    for (let turn = 0; turn < 100; turn++) await nextEventLoopTurn();
  }

  /** Restarts after a kill, a power cut or a clean stop. */
  async #restart(): Promise<void> {
    const isStopped = this.#mode === 'sound' && this.#random.integer(2) === 0;
    if (isStopped) await this.#store.stop();
    else this.#disk.callsToLive = 0;
    // Let in-flight operations finish or hang.
    await this.#pause();
    const isKilled = this.#random.integer(2) === 0;
    this.#disk.restart({ isKilled: isStopped || isKilled });
    this.#mode = 'sound';
    await this.#start();
  }

  get #isDead(): boolean {
    return this.#disk.callsToLive <= 0;
  }

  async #write(): Promise<void> {
    const count = 1 + this.#random.integer(this.#random.integer(2) === 0 ? 3 : AT_ONCE_MAX);
    const before = this.#disk.calls;
    let open = count;
    let failure: unknown;
    for (let number = 0; number < count; number++) {
      const end = () => {
        open--;
      };
      this.#one().then(end, (error: unknown) => {
        failure ??= error;
        end();
      });
    }
    for (let turn = 0; open > 0; turn++) {
      await nextEventLoopTurn();
      // After a power cut the operation never completes.
      if (this.#isDead && turn > 50) break;
      const isEndless = this.#disk.calls - before > CALLS_MAX || turn > CALLS_MAX;
      if (isEndless) throw new Error(`${open} of ${count} writes have no end (${this.#mode})`);
    }
    if (failure) throw failure;
    if (this.#isDead) await this.#restart();
    else if (this.#mode === 'sound') this.#compare();
  }

  async #one(): Promise<void> {
    const key = `/k${this.#random.integer(KEYS)}`;
    const found = this.#store.getLatest(key);
    const isDeletion = found !== undefined && this.#random.integer(4) === 0;
    const isLarge = this.#random.integer(3) === 0;
    const grown = this.#random.integer(isLarge ? VALUE_BYTES_MAX : 500);
    const isSame = found !== undefined && this.#random.integer(2) === 0;
    // A write that depends on a rejected write is rejected too.
    const isThere = found !== undefined && found === this.#store.get(key);
    const size = isSame ? found.value.length : grown;
    const value = Buffer.alloc(size, `${key} ${this.#random.integer(2 ** 31)} `);
    const expected = this.#expected.get(key) ?? { values: [undefined] };
    this.#expected.set(key, expected);
    // Until the write is acknowledged, the store may have either the old or the new value.
    expected.values.push(isDeletion ? undefined : value);
    try {
      await (isDeletion
        ? this.#store.delete(key, () => Buffer.from('gone'))
        : this.#store.put(key, () => value));
    } catch (error) {
      this.#refused(error, { key, isNeeded: isThere && (isDeletion || isSame) });
      return;
    }
    expected.values = expected.values.slice(
      expected.values.indexOf(isDeletion ? undefined : value),
    );
  }

  /** Only a failing disk may reject a write that needs no extra space. */
  #refused(error: unknown, { key, isNeeded }: { key: string; isNeeded: boolean }): void {
    if (systemErrorCode(error) !== 'ORD_STORE_WRITE') throw error;
    if (this.#mode !== 'sound') return;
    if (this.#hasRoom) {
      throw new Error(`${key} was refused, though there is room: ${String(error)}`);
    }
    if (isNeeded && !this.#isUnprepared)
      throw new Error(`${key} was refused, though it does not grow: ${String(error)}`);
  }

  #compare(): void {
    this.#store.check();
    for (const [key, expected] of this.#expected) {
      const found = this.#store.get(key)?.value;
      const at = expected.values.findLastIndex((value) =>
        value === undefined ? found === undefined : found?.equals(value) === true,
      );
      if (at < 0) throw new Error(`${key} has lost what was written`);
      expected.values = [expected.values[at]];
    }
  }
}

/** Returns the failure, if any. */
export async function simulateWithSeed(seed: number): Promise<string | undefined> {
  try {
    await new Run(seed).finish();
    return undefined;
  } catch (error) {
    return error instanceof Error ? (error.stack ?? error.message) : String(error);
  }
}
