// Throttles the writes of objects that summarize many pods, such as a set's status or a Service's
// endpoints. The first change is written immediately, and later ones are batched.

export class WriteThrottle {
  readonly #periodMs: (key: string) => number;
  /** When the object of a key was written last. */
  readonly #writtenMs = new Map<string, number>();

  /** `periodMs` is the minimum time between two writes of an object; 0 disables throttling. */
  constructor(periodMs: (key: string) => number) {
    this.#periodMs = periodMs;
  }

  written(key: string, nowMs: number): void {
    this.#writtenMs.set(key, nowMs);
  }

  /** Milliseconds until the object may be written again; 0: now. */
  waitMs(key: string, nowMs: number): number {
    const periodMs = this.#periodMs(key);
    const ageMs = nowMs - (this.#writtenMs.get(key) ?? Number.NEGATIVE_INFINITY);
    // Do not wait if the clock was set back.
    return ageMs >= 0 && ageMs < periodMs ? periodMs - ageMs : 0;
  }

  forget(key: string): void {
    this.#writtenMs.delete(key);
  }
}
