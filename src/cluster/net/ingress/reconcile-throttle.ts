// Pauses between passes over all routes, so that they take only a small share of the time.
// Otherwise, adding N objects one by one would cost N passes over up to N objects.
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';

/** The length of the pause after a pass, as a multiple of the pass's duration. */
const PAUSE_FACTOR = 19;
/** A change takes effect within this time, however many objects there are. */
const PAUSE_MS_MAX = 1000;

export class ReconcileThrottle {
  readonly #clock: Clock;
  #pauseUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How long the next pass has to wait. */
  get waitMs(): number {
    return Math.max(this.#pauseUntilMs - monotonicMs(this.#clock), 0);
  }

  /** Runs synchronous work, and extends the next pause in proportion to the time that it took. */
  count<T>(work: () => T): T {
    const startMs = monotonicMs(this.#clock);
    const result = work();
    const endMs = monotonicMs(this.#clock);
    this.#pauseUntilMs =
      endMs + Math.min(this.waitMs + (endMs - startMs) * PAUSE_FACTOR, PAUSE_MS_MAX);
    return result;
  }
}
