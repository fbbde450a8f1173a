// The polling intervals, the retries and the timeout of a move.
import { humanDuration } from '../../core/api/meta/duration.ts';
import { isAlreadyExists, isConflict, StatusError } from '../../core/api/meta/status-error.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { type Warn } from '../../core/base/pure/warning.ts';

/** A short interval, because polling delays add to a member's downtime. */
const POLL_MS = 20;
const STOPPED_POLL_MS_MAX = 100;
const POLL_MS_MAX = 500;
/** Shorter waits are not reported. */
const QUIET_WAIT_MS = 3000;

const RETRY_MS = 1000;

interface Pause {
  readonly isUrgent?: boolean;
  readonly pauseMs?: number;
  /** Ends the pause early. */
  readonly news?: AbortSignal | undefined;
  /** What it waits for has a timeout of its own, so this time does not count. */
  readonly isCovered?: boolean | undefined;
}

export interface WaiterOptions {
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  /** Called once for each thing that takes long. */
  readonly onLongWait: (what: string) => void;
  /** Called at each pause of a long wait during which all members run. */
  readonly onIdle: () => void;
}

export class MovePoller {
  readonly signal: AbortSignal;
  readonly #options: WaiterOptions;
  #waiting: { what: string; sinceMs: number; limitFromMs: number; isTold: boolean } | undefined;

  constructor(options: WaiterOptions) {
    this.#options = options;
    this.signal = options.signal;
  }

  /** The move has taken a step, so the time-out begins again. */
  reset(): void {
    this.#waiting = undefined;
  }

  /** Pauses once. Throws OrdinalError `ORD_TIMEOUT` if there has been no step for too long. */
  async pause(what: string, how: Pause = {}): Promise<void> {
    const { clock, timeoutMs, onLongWait, onIdle } = this.#options;
    const nowMs = monotonicMs(clock);
    // The timeout counts from the last step, because a flapping pod changes the wait without any
    // progress.
    const waiting = (this.#waiting ??= { what, sinceMs: nowMs, limitFromMs: nowMs, isTold: false });
    if (waiting.what !== what) {
      waiting.what = what;
      waiting.isTold = false;
    }
    const waitedMs = nowMs - waiting.sinceMs;
    if (how.isCovered) waiting.limitFromMs = nowMs;
    if (nowMs - waiting.limitFromMs > timeoutMs) {
      const message = `timed out after ${humanDuration(timeoutMs)} waiting until ${what}`;
      const action =
        'run `ordinal why` for the cause, also with the context of the other cluster; the same command resumes the move, and --back reverses it';
      throw new OrdinalError('ORD_TIMEOUT', message, { action });
    }
    if (waitedMs >= QUIET_WAIT_MS) {
      if (!waiting.isTold) onLongWait(what);
      waiting.isTold = true;
      if (!how.isUrgent) onIdle();
    }
    const mostMs = how.isUrgent ? STOPPED_POLL_MS_MAX : POLL_MS_MAX;
    const signal = how.news ? AbortSignal.any([this.signal, how.news]) : this.signal;
    await sleep(clock, how.pauseMs ?? Math.min(POLL_MS + waitedMs / 10, mostMs), signal);
  }

  /** Pauses and returns undefined if a server is unreachable, and after a write conflict. */
  async persist<T>(work: () => Promise<T>, warn: Warn): Promise<T | undefined> {
    this.signal.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      this.signal.throwIfAborted();
      if (isConflict(error) || isAlreadyExists(error)) await this.pause('a write succeeds');
      else if (isTransient(error)) {
        warn(`${errorMessage(error)}; trying again`);
        await this.pause('both clusters answer', { pauseMs: RETRY_MS });
      } else throw error;
      return undefined;
    }
  }
}

/** Whether the error is transient: from the network or a busy server, not a rejection or a bug. */
function isTransient(error: unknown): boolean {
  if (error instanceof StatusError) return error.code >= 500 || error.code === 429;
  if (error instanceof OrdinalError) return error.code === 'ORD_CONNECTION';
  return !(error instanceof TypeError || error instanceof RangeError);
}
