// Orders tasks of which some must not overlap with any other. Tasks start in the order of their
// arrival, so a task must not ask for another turn while it has one.

export class Turns {
  /** Settles when the last task that runs alone has ended. */
  #last: Promise<unknown> = Promise.resolve();
  /** The tasks that have arrived since that one, and have not ended. */
  #sharing = new Set<Promise<unknown>>();

  /** Runs the task when all earlier ones have ended, and holds back all later ones. */
  alone<T>(task: () => Promise<T>): Promise<T> {
    const own = Promise.allSettled([this.#last, ...this.#sharing]).then(task);
    this.#last = own.catch(() => {});
    this.#sharing = new Set();
    return own;
  }

  /** Runs the task beside others of its kind. */
  together<T>(task: () => Promise<T>): Promise<T> {
    const sharing = this.#sharing;
    const own: Promise<T> = this.#last.then(task).finally(() => sharing.delete(own));
    sharing.add(own);
    return own;
  }
}
