// Serializes work by key.

export class KeyedQueue {
  /** The last queued work for each key. */
  readonly #last = new Map<string, Promise<unknown>>();

  /** Runs `work` after all earlier work for `key` has settled. */
  take<T>(key: string, work: () => Promise<T>): Promise<T> {
    const turn = (this.#last.get(key) ?? Promise.resolve()).then(work, work);
    this.#last.set(key, turn);
    const forget = () => {
      if (this.#last.get(key) === turn) this.#last.delete(key);
    };
    turn.then(forget, forget);
    return turn;
  }
}
