// Work whose result a backup needs only at its end. It is done while the backup waits for the
// cluster, so that it delays neither the snapshots nor the end.

export class IdleWork {
  readonly #tasks: (() => Promise<unknown>)[] = [];

  /** Returns a function that gives the result of the task, and runs it if `start` has not. */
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
