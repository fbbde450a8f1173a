// Work on things that must not be touched by two at once.

export class Turns {
  /** The last thing that is done with each. */
  readonly #last = new Map<string, Promise<unknown>>();

  /** Does `work` when all that was asked for `key` before is done, or has failed. */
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
