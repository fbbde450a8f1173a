// How long each attempt of a request to a bucket may be silent.
import { monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import type { StallError } from './stall-watch.ts';

const STALL_MS = 30_000;
/** Nothing moves while the server copies a part. After this time, the part is uploaded instead. */
const COPY_MS_MAX = 300_000;
/** What a cleanup still gets after the timeout has passed. */
const LAST_CHANCE_MS = 2000;

export interface StallOptions {
  /** The limit for all silent attempts of a request together. */
  readonly timeoutMs?: number | undefined;
  /** The limit for the first attempt. Default: 30 seconds. */
  readonly stallMs?: number;
}

export interface StallLimit {
  nextMs(): number;
  /** Records the stall. False if the timeout has passed. */
  mayRepeat(stall: StallError): boolean;
}

export class StallLimits {
  readonly #timeoutMs: number;
  readonly #stallMs: number;
  /** All requests share this, so that a cleanup after the timeout does not wait all over again. */
  #silentSinceMs = Infinity;

  constructor({ timeoutMs = Infinity, stallMs = STALL_MS }: StallOptions) {
    this.#timeoutMs = timeoutMs;
    this.#stallMs = stallMs;
  }

  noteAnswer(): void {
    this.#silentSinceMs = Infinity;
  }

  forCopy(): StallLimit {
    const limitMs = Math.min(COPY_MS_MAX, Math.max(this.#timeoutMs, LAST_CHANCE_MS));
    return { nextMs: () => limitMs, mayRepeat: () => false };
  }

  /** The limit doubles with each stall, because a proxy may be passing an upload on slowly. */
  forTransfer(): StallLimit {
    let limitMs = this.#stallMs;
    let ownSinceMs = Infinity;
    const leftMs = () => {
      const nowMs = monotonicMs(systemClock);
      return this.#timeoutMs - (nowMs - Math.min(nowMs, ownSinceMs, this.#silentSinceMs));
    };
    return {
      nextMs: () => Math.min(limitMs, Math.max(leftMs(), LAST_CHANCE_MS)),
      mayRepeat: ({ silentMs }) => {
        limitMs *= 2;
        ownSinceMs = Math.min(ownSinceMs, monotonicMs(systemClock) - silentMs);
        this.#silentSinceMs = Math.min(this.#silentSinceMs, ownSinceMs);
        return leftMs() > 0;
      },
    };
  }
}
