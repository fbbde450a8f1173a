// The nodes of one zone that are to get a NoExecute taint, one after the other at the rate of the
// zone.
import type { Clock } from '../../../core/base/clock.ts';
import { TokenBucket } from '../../../core/client/rate-limiter.ts';

/** The rate limiter's burst size. */
const BURST = 1;

export class ZoneTainter {
  readonly #clock: Clock;
  /** The names of the waiting nodes, in order of arrival. */
  readonly #waiting = new Set<string>();
  #perSecond: number;
  #bucket: TokenBucket | undefined;

  constructor(clock: Clock, perSecond: number) {
    this.#clock = clock;
    this.#perSecond = perSecond;
    this.#bucket = new TokenBucket({ perSecond, burst: BURST, clock });
  }

  /** Queues a node. A node that is already queued keeps its position. */
  add(node: string): void {
    this.#waiting.add(node);
  }

  /** Called when the node is healthy, deleted or tainted. */
  delete(node: string): void {
    this.#waiting.delete(node);
  }

  /** True if a node is waiting and the rate is not zero. */
  get hasWork(): boolean {
    return this.#bucket !== undefined && this.#waiting.size > 0;
  }

  /**
   * Returns the node that has waited longest, if the rate limit allows a taint now. The node stays
   * in the queue.
   */
  next(): string | undefined {
    const [node] = this.#waiting;
    return node !== undefined && this.#bucket?.tryTake() === true ? node : undefined;
  }

  /**
   * Sets the rate in nodes per second; 0 stops tainting. Changing the rate does not refill an empty
   * token bucket.
   */
  setRate(perSecond: number): void {
    if (perSecond === this.#perSecond) return;
    const isEmpty = this.#bucket?.tryTake() !== true;
    this.#perSecond = perSecond;
    this.#bucket =
      perSecond === 0
        ? undefined
        : new TokenBucket({ perSecond, burst: BURST, clock: this.#clock });
    if (isEmpty) this.#bucket?.tryTake();
  }
}
