// What many pods come together in, as the counts of a set or the addresses of a Service, is out of
// date as soon as it is written while they come and go. So the first change is written at once, and
// those after it together.

export class WritePace {
  readonly #periodMs: (key: string) => number;
  /** When the object of a key was written last. */
  readonly #writtenMs = new Map<string, number>();

  /** `periodMs`: from one write of an object to the next; 0: all are written. */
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
    // A clock that was put back says nothing.
    return ageMs >= 0 && ageMs < periodMs ? periodMs - ageMs : 0;
  }

  forget(key: string): void {
    this.#writtenMs.delete(key);
  }
}
