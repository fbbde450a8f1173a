// Repeats requests while their server is unavailable: an API server, a kubelet or a bucket.
import { humanDuration } from '../api/meta/duration.ts';
import { keepAlive, sleep, monotonicMs, systemClock, type Clock } from '../base/clock.ts';
import { errorMessage } from '../base/errors.ts';
import { type Warn } from '../base/pure/warning.ts';
import { unlessAborted } from './abort.ts';

/**
 * How long to wait for an unavailable server: two minutes of downtime, plus the time that it needs
 * to start.
 */
export const OUTAGE_MS_MAX = 180_000;
/** An outage shorter than this is not reported. Even the cleanup after Ctrl-C waits this long. */
const BRIEF_MS = 2000;
const PAUSES = { firstMs: 100, lastMs: 1000 };

export interface OutageOptions {
  readonly signal: AbortSignal;
  readonly warn: Warn;
  readonly clock?: Clock;
  /**
   * How long a request may still take once the signal has aborted. Default: no limit, because a
   * restore then finishes writing.
   */
  readonly graceMs?: number;
}

/**
 * An attempt throws this error to request a retry. When the time limit is reached, its cause is
 * thrown instead.
 */
export class ServerUnavailableError extends Error {
  constructor(cause: unknown) {
    super(errorMessage(cause), { cause });
  }
}

/**
 * Retries requests during the outages of one server. All requests share one time limit, so that a
 * cleanup after a timeout does not wait all over again.
 */
export class OutageRetrier {
  readonly #server: string;
  readonly #patience: OutageOptions;
  #sinceMs: number | undefined;
  #isReported = false;

  constructor(server: string, patience: OutageOptions) {
    this.#server = server;
    this.#patience = patience;
  }

  get isOngoing(): boolean {
    return this.#sinceMs !== undefined;
  }

  /** Otherwise, Ctrl-C could not end a request to a server that accepts it and never answers. */
  async #withinGrace<T>(request: Promise<T>): Promise<T> {
    const { signal, graceMs, clock = systemClock } = this.#patience;
    if (graceMs === undefined) return await request;
    const late = new AbortController();
    let timer: { cancel(): void } | undefined;
    const start = () => (timer = clock.schedule(graceMs, () => late.abort(signal.reason)));
    if (signal.aborted) start();
    else signal.addEventListener('abort', start, { once: true });
    try {
      return await unlessAborted(request, late.signal);
    } finally {
      signal.removeEventListener('abort', start);
      timer?.cancel();
    }
  }

  async outlast<T>(attempt: () => Promise<T>, limitMs = OUTAGE_MS_MAX): Promise<T> {
    const { signal, warn, clock = systemClock } = this.#patience;
    let sinceMs: number | undefined;
    for (let pauseMs = PAUSES.firstMs; ; pauseMs = Math.min(2 * pauseMs, PAUSES.lastMs)) {
      try {
        // The first attempt ignores the abort signal, so that a cleanup after Ctrl-C can run. Once
        // the outage is reported, retries are abortable, because they may hang on a server that
        // drops packets.
        const isWaiting = sinceMs !== undefined && this.#isReported;
        const result = await (isWaiting
          ? unlessAborted(attempt(), signal)
          : this.#withinGrace(attempt()));
        this.#sinceMs = undefined;
        this.#isReported = false;
        return result;
      } catch (error) {
        if (!(error instanceof ServerUnavailableError)) throw error;
        this.#sinceMs ??= monotonicMs(clock);
        sinceMs ??= this.#sinceMs;
        const waitedMs = monotonicMs(clock) - sinceMs;
        if (waitedMs >= BRIEF_MS) signal.throwIfAborted();
        if (waitedMs >= limitMs) throw error.cause;
        if (waitedMs >= BRIEF_MS && !this.#isReported) {
          this.#isReported = true;
          warn(`waiting up to ${humanDuration(limitMs)} for ${this.#server}: ${error.message}`);
        }
      }
      // Keep the process alive during the pause, because there is no open connection to do so.
      await keepAlive(clock, sleep(clock, pauseMs));
    }
  }
}
