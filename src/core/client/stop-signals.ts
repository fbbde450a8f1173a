// The signals with which a controller stops its work. They are replaced as it runs, because on
// Node.js 20 each `AbortSignal.any` leaves a reference on its sources for as long as they live.
import { getEventListeners } from 'node:events';

/** More than one, so that signals leave the queue faster than they join it. */
const CHECKED_AT_ONCE = 2;

export class StopSignals {
  readonly #inUse = new Set<AbortSignal>();
  /**
   * Replaced signals, oldest first. Each is kept while it has an abort listener, because that
   * listener may be the only reference to work that `abort` still has to stop.
   */
  readonly #listenedTo = new Set<AbortSignal>();
  readonly #all = new Set<WeakRef<AbortSignal>>();
  readonly #controllers = new WeakMap<AbortSignal, AbortController>();
  readonly #collected = new FinalizationRegistry<WeakRef<AbortSignal>>((reference) =>
    this.#all.delete(reference),
  );
  #isAborted = false;

  take(): AbortSignal {
    const controller = new AbortController();
    const { signal } = controller;
    const reference = new WeakRef(signal);
    this.#inUse.add(signal);
    this.#all.add(reference);
    this.#controllers.set(signal, controller);
    this.#collected.register(signal, reference);
    if (this.#isAborted) controller.abort();
    return signal;
  }

  /** Background work that holds the old signal, or listens to it, is still stopped by `abort`. */
  replace(signal: AbortSignal): AbortSignal {
    this.#inUse.delete(signal);
    this.#listenedTo.add(signal);
    let checked = 0;
    for (const oldest of this.#listenedTo) {
      if (checked++ === CHECKED_AT_ONCE) break;
      this.#listenedTo.delete(oldest);
      if (getEventListeners(oldest, 'abort').length > 0) this.#listenedTo.add(oldest);
    }
    return this.take();
  }

  abort(): void {
    this.#isAborted = true;
    for (const reference of this.#all) {
      const signal = reference.deref();
      if (signal) this.#controllers.get(signal)?.abort();
    }
  }
}
