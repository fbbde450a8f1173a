// The polling intervals and the timeout of a move.
import { humanDuration } from '../../core/api/meta/duration.ts';
import { sleep, monotonicMs, type Clock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';

/** A short interval, because polling delays add to a member's downtime. */
const POLL_MS = 20;
const STOPPED_POLL_MS_MAX = 100;
const POLL_MS_MAX = 500;
/** Shorter waits are not reported. */
const QUIET_WAIT_MS = 3000;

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
  #waiting: { what: string; sinceMs: number; isTold: boolean } | undefined;

  constructor(options: WaiterOptions) {
    this.#options = options;
    this.signal = options.signal;
  }

  /** The move has taken a step, so the time-out begins again. */
  reset(): void {
    this.#waiting = undefined;
  }

  /** Pauses once. Throws OrdinalError `ORD_TIMEOUT` if there has been no step for too long. */
  async pause(what: string, how: { isUrgent?: boolean; pauseMs?: number } = {}): Promise<void> {
    const { clock, timeoutMs, onLongWait, onIdle } = this.#options;
    const nowMs = monotonicMs(clock);
    // The timeout counts from the last step, because a flapping pod changes the wait without any
    // progress.
    const waiting = (this.#waiting ??= { what, sinceMs: nowMs, isTold: false });
    if (waiting.what !== what) {
      waiting.what = what;
      waiting.isTold = false;
    }
    const waitedMs = nowMs - waiting.sinceMs;
    if (waitedMs > timeoutMs) {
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
    await sleep(clock, how.pauseMs ?? Math.min(POLL_MS + waitedMs / 10, mostMs), this.signal);
  }
}
