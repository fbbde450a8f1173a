// The FIFO queue between event handlers and workers. A key is queued at most once and processed by
// one worker at a time. It is requeued if added during processing (SS-806, SS-836).
import { monotonicMs, type Clock, type Timer } from '../base/clock.ts';
import { backoffMs } from '../base/pure/backoff.ts';
import { TokenBucket } from './rate-limiter.ts';

/** SS-837: per key 5 ms x 2^n up to 1000 s; in total 10 a second with a burst of 100. */
const KEY_BACKOFF = { initialMs: 5, maxMs: 1_000_000 };
const TOTAL_RATE = { perSecond: 10, burst: 100 };

export class WorkQueue {
  readonly #clock: Clock;
  readonly #bucket: TokenBucket;
  /** Insertion order is the order of work. */
  readonly #waiting = new Set<string>();
  readonly #processing = new Set<string>();
  /** Added while being processed. */
  readonly #dirty = new Set<string>();
  readonly #delayed = new Map<string, { dueMs: number; timer: Timer }>();
  /** The timers of addWithin(), which are cancelled if the key is taken earlier. */
  readonly #unhurried = new Map<string, Timer>();
  readonly #failures = new Map<string, number>();
  readonly #takers: ((key: string | undefined) => void)[] = [];
  readonly #unwatchClock: (() => void) | undefined;
  #shutDown = false;

  constructor({ clock }: { clock: Clock }) {
    this.#clock = clock;
    this.#bucket = new TokenBucket({ ...TOTAL_RATE, clock });
    // Release all delayed keys when the clock jumps. Many delays target a wall-clock time, which
    // may now be due earlier.
    this.#unwatchClock = clock.onJump?.(() => this.#hurry());
  }

  /** Keys that could be taken now. */
  get length(): number {
    return this.#waiting.size;
  }

  add(key: string): void {
    if (this.#shutDown) return;
    if (this.#processing.has(key)) {
      this.#dirty.add(key);
      return;
    }
    const taker = this.#waiting.has(key) ? undefined : this.#takers.shift();
    if (taker === undefined) {
      this.#waiting.add(key);
      return;
    }
    this.#begin(key);
    taker(key);
  }

  /** Adds after `delayMs`; of several delays for a key the earliest wins. */
  addAfter(key: string, delayMs: number): void {
    if (this.#shutDown) return;
    if (delayMs <= 0) return this.add(key);
    const dueMs = monotonicMs(this.#clock) + delayMs;
    const delayed = this.#delayed.get(key);
    if (delayed !== undefined && delayed.dueMs <= dueMs) return;
    delayed?.timer.cancel();
    const timer = this.#clock.schedule(delayMs, () => {
      this.#delayed.delete(key);
      this.add(key);
    });
    this.#delayed.set(key, { dueMs, timer });
  }

  /** Cancels the timer of `addAfter`. */
  cancelDelayed(key: string): void {
    this.#delayed.get(key)?.timer.cancel();
    this.#delayed.delete(key);
  }

  /** Adds all delayed keys now. */
  #hurry(): void {
    for (const [key, { timer }] of this.#delayed) {
      timer.cancel();
      this.#delayed.delete(key);
      this.add(key);
    }
  }

  /** Adds after `delayMs`, unless the key is taken before that. */
  addWithin(key: string, delayMs: number): void {
    if (this.#shutDown || this.#waiting.has(key) || this.#unhurried.has(key)) return;
    if (delayMs <= 0) return this.add(key);
    const timer = this.#clock.schedule(delayMs, () => {
      this.#unhurried.delete(key);
      this.add(key);
    });
    this.#unhurried.set(key, timer);
  }

  /** Adds after a failure, with back-off (SS-837). */
  addRateLimited(key: string): void {
    this.addAfter(key, Math.max(this.#countFailure(key), this.#bucket.reserveMs()));
  }

  /** Like addRateLimited(), but without using the rate limit that all keys share. */
  addBackedOff(key: string): void {
    this.addAfter(key, this.#countFailure(key));
  }

  /** Counts a failure of the key, and returns its back-off in milliseconds. */
  #countFailure(key: string): number {
    const failures = this.#failures.get(key) ?? 0;
    this.#failures.set(key, failures + 1);
    return backoffMs(failures, KEY_BACKOFF);
  }

  /** Ends the back-off of a key. */
  forget(key: string): void {
    this.#failures.delete(key);
  }

  /** Failures of the key since it was last forgotten. */
  failures(key: string): number {
    return this.#failures.get(key) ?? 0;
  }

  /** The next key, when there is one; undefined after shutDown(). Call done() afterwards. */
  take(): Promise<string | undefined> {
    if (this.#shutDown) return Promise.resolve(undefined);
    const [key] = this.#waiting;
    if (key === undefined) return new Promise((resolve) => this.#takers.push(resolve));
    this.#waiting.delete(key);
    this.#begin(key);
    return Promise.resolve(key);
  }

  #begin(key: string): void {
    this.#processing.add(key);
    this.#unhurried.get(key)?.cancel();
    this.#unhurried.delete(key);
  }

  /** Says that the key from take() has been worked on. */
  done(key: string): void {
    this.#processing.delete(key);
    if (this.#dirty.delete(key)) this.add(key);
  }

  /** Forgets all keys, wakes all takers, cancels all timers. */
  shutDown(): void {
    this.#shutDown = true;
    this.#unwatchClock?.();
    for (const { timer } of this.#delayed.values()) timer.cancel();
    for (const timer of this.#unhurried.values()) timer.cancel();
    const all = [this.#waiting, this.#dirty, this.#delayed, this.#unhurried, this.#failures];
    for (const keys of all) keys.clear();
    for (const taker of this.#takers.splice(0)) taker(undefined);
  }
}
