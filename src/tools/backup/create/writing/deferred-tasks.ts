// Work whose result a backup needs only at its end. It is done while the backup waits for the
// cluster, so that it delays neither the snapshots nor the end.

export class DeferredTasks {
  readonly #tasks: (() => Promise<unknown>)[] = [];

  /**
   * Adds a task, and returns a function that gets its result. That function runs the task if
   * `start` has not run it yet.
   */
  add<T>(task: () => T | Promise<T>): () => Promise<T> {
    let result: Promise<T> | undefined;
    const once = () => (result ??= Promise.resolve().then(task));
    this.#tasks.push(once);
    return once;
  }

  /** A failure is reported to whoever asks for the result. */
  start(): void {
    for (const task of this.#tasks) task().catch(() => {});
  }
}
