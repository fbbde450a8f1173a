// Group commit: items of one turn of the event loop, and those that arrive while a group is being
// committed, form the next group. One group at a time.

export interface CommitQueueOptions<Item> {
  /** Makes the group durable. If it rejects, no item of the group was stored. */
  commit: (group: readonly Item[]) => Promise<void>;
  /** Called with a group once it is durable. Must not throw. */
  publish: (group: readonly Item[]) => void;
  /** Called with the items of a failed group, and with the later items that depend on them. */
  fail: (items: readonly Item[], error: unknown) => void;
  /** How many waiting items, at least one, form the next group. Default: all. */
  groupLength?: (waiting: readonly Item[]) => number;
  /**
   * True for an error that may concern only one item, so that the group's items are retried singly.
   * Any other error fails all waiting items.
   */
  isRefusal?: (error: unknown) => boolean;
  /** True if the item depends on one of the failed items. */
  restsOn?: (item: Item, lost: readonly Item[]) => boolean;
  /** Waits before a group is committed, so that more items can join the group. */
  nextTurn: () => Promise<void>;
}

/** The next turn of the event loop. */
export function nextEventLoopTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

export class CommitQueue<Item> {
  readonly #options: CommitQueueOptions<Item>;
  #waiting: Item[] = [];
  #running: Promise<void> | undefined;
  /** How many of the next items must be committed singly. */
  #alone = 0;

  constructor(options: CommitQueueOptions<Item>) {
    this.#options = options;
  }

  add(item: Item): void {
    this.#waiting.push(item);
    this.#running ??= this.#run();
  }

  /** Resolves when nothing is waiting or being committed. */
  async idle(): Promise<void> {
    while (this.#running) await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      await this.#options.nextTurn();
      await this.#commit(this.#take());
    }
    this.#running = undefined;
  }

  #take(): Item[] {
    const length = this.#alone > 0 ? 1 : this.#options.groupLength?.(this.#waiting);
    this.#alone = Math.max(this.#alone - 1, 0);
    return this.#waiting.splice(0, length ?? this.#waiting.length);
  }

  async #commit(group: readonly Item[]): Promise<void> {
    const failure = await this.#options.commit(group).then(
      () => undefined,
      (error: unknown) => ({ error }),
    );
    if (!failure) return this.#options.publish(group);
    const isRefusal = this.#options.isRefusal?.(failure.error) === true;
    if (isRefusal && group.length > 1) {
      this.#waiting.unshift(...group);
      this.#alone += group.length;
      return;
    }
    const lost = [...group];
    const { restsOn = () => true } = this.#options;
    const left: Item[] = [];
    for (const item of this.#waiting) {
      if (!isRefusal || restsOn(item, lost)) lost.push(item);
      else left.push(item);
    }
    this.#waiting = left;
    this.#options.fail(lost, failure.error);
  }
}
