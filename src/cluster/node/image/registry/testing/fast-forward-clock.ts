// A clock that records every wait and ends it immediately.
import type { Clock } from '../../../../../core/base/clock.ts';

export class FastForwardClock implements Clock {
  /** Milliseconds of all waits so far. */
  readonly waits: number[] = [];
  #nowMs = Date.UTC(2026, 0, 1);

  now(): number {
    return this.#nowMs;
  }

  advance(deltaMs: number): void {
    this.#nowMs += deltaMs;
  }

  schedule(delayMs: number, callback: () => void): { cancel(): void } {
    this.waits.push(delayMs);
    const handle = setImmediate(() => {
      this.#nowMs += delayMs;
      callback();
    });
    return { cancel: () => clearImmediate(handle) };
  }
}
