// A disk under the store: one file that is written in steps, synced, torn by crashes and sometimes
// full. It keeps what the real engine keeps, in the real encoding, so that the store above it can
// be killed between any two steps.
import { LiveRecords } from '../../src/cluster/storage/kept-records.ts';
import {
  FrameEncoder,
  FRAME_MARKER_BYTES,
  readFrame,
} from '../../src/cluster/storage/log-format.ts';
import {
  EMPTY_HEAD,
  type CommitGroup,
  type StoreContents,
  type StoreEngine,
  type StoreHead,
} from '../../src/cluster/storage/store-engine.ts';
import type { Random } from '../../src/core/base/random.ts';
import type { World } from './world.ts';

const MARK = Buffer.alloc(FRAME_MARKER_BYTES, 'sim');

export interface DiskOptions {
  readonly world: World;
  readonly random: Random;
  /** Called before every write point; true: the machine dies here. */
  readonly crashesAt: (point: 'write' | 'sync' | 'synced') => boolean;
  readonly onCrash: () => void;
  /** A disk that lies: what it says is synced is not. For a planted bug. */
  readonly forgetsSyncs: boolean;
}

export class SimulatedDisk {
  readonly #options: DiskOptions;
  /** What survives. */
  #durable: Buffer[] = [];
  #written: Buffer[] = [];
  /** Milliseconds that a sync takes at most. */
  syncMs = 3;
  full = false;
  #sequence = 0;
  /** Counts power cuts: what was under way before one never ends. */
  #life = 0;

  constructor(options: DiskOptions) {
    this.#options = options;
  }

  /** Power is gone: a random part of what was not synced survives, torn anywhere. */
  cut(): void {
    const { random, world } = this.#options;
    const unsynced = Buffer.concat(this.#written);
    const kept = random.integer(unsynced.length + 1);
    this.#durable.push(unsynced.subarray(0, kept));
    this.#written = [];
    this.#life++;
    world.log('disk', `cut, ${kept} of ${unsynced.length} unsynced bytes survive`);
  }

  /** The engine of the next start of the store. */
  createEngine(): StoreEngine {
    return {
      isShort: false,
      open: async () => {
        const file = Buffer.concat(this.#durable);
        const { contents, length } = parse(file);
        this.#durable = [file.subarray(0, length)];
        return contents;
      },
      commit: (group) => this.#commit(group),
      read: () => parse(Buffer.concat([...this.#durable, ...this.#written])).contents,
      close: async () => {},
    };
  }

  async #commit(group: CommitGroup): Promise<void> {
    const { random, crashesAt } = this.#options;
    for (const step of stepsOf(group, ++this.#sequence)) {
      if (crashesAt('write')) return this.#die();
      await this.#wait(random.integer(2));
      if (this.full) {
        this.#written = [];
        throw new Error('ENOSPC: no space left on device, write');
      }
      this.#written.push(step);
    }
    if (crashesAt('sync')) return this.#die();
    await this.#wait(random.integer(this.syncMs));
    if (crashesAt('synced') && random.integer(2) === 0) return this.#die();
    if (this.#options.forgetsSyncs) return;
    this.#durable.push(...this.#written);
    this.#written = [];
    // Durable, but nobody has been told.
    if (crashesAt('synced')) return this.#die();
  }

  #die(): Promise<never> {
    this.#options.onCrash();
    return new Promise(() => {});
  }

  /** Never resolves if the power goes meanwhile. */
  #wait(delayMs: number): Promise<void> {
    const life = this.#life;
    return new Promise((resolve) => {
      this.#options.world.schedule(delayMs, () => {
        if (this.#life === life) resolve();
      });
    });
  }
}

/** A group as one frame, in as many steps as it has parts: the power may go in between. */
function stepsOf(group: CommitGroup, sequence: number): Buffer[] {
  const { appended, forgotten, after: head } = group;
  const frame = { sequence, head, records: appended, forgotten };
  const bytes = Buffer.concat(new FrameEncoder(MARK).encode(frame));
  const count = appended.length + forgotten.length + 1;
  const size = Math.ceil(bytes.length / count);
  return Array.from({ length: count }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
}

/** Whole groups only; what comes after the last of them is a torn tail. */
function parse(file: Buffer): { contents: StoreContents; length: number } {
  const segment = { number: 1, end: 0, records: 0, bytes: 0 };
  const kept = new LiveRecords();
  let head: StoreHead = EMPTY_HEAD;
  for (;;) {
    const frame = readFrame(file, segment.end, MARK);
    if (!frame) break;
    kept.apply(frame, segment);
    ({ head, end: segment.end } = frame);
  }
  return { contents: { head, records: kept.sorted() }, length: segment.end };
}
