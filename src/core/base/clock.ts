// The injected clock, which lets the same code run under simulated time.

export interface Timer {
  cancel(): void;
}

export interface Clock {
  /**
   * Wall-clock milliseconds since the epoch. They jump when the clock is set or the machine wakes.
   */
  now(): number;
  /** Monotonic milliseconds; see monotonicMs(). Absent if now() never jumps. */
  steadyNow?(): number;
  /** Calls back soon after now() has jumped, until the returned function is called. */
  onJump?(listener: () => void): () => void;
  /**
   * Calls `callback` once after `delayMs` (at least 0). The timer never keeps the process alive by
   * itself.
   */
  schedule(delayMs: number, callback: () => void): Timer;
  /** Keeps the process alive until it is cancelled. Absent in a simulation. */
  hold?(): Timer;
}

/** Monotonic time for measuring durations. It does not advance while the machine sleeps. */
export function monotonicMs(clock: Pick<Clock, 'now' | 'steadyNow'>): number {
  return clock.steadyNow?.() ?? clock.now();
}

/** Node clamps longer timeouts to 1 ms, so longer delays are waited for in steps. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/**
 * The real timer functions, captured before a test can fake them, because a fake timer does not
 * keep the process alive.
 */
const { setInterval: setRealInterval, clearInterval: clearRealInterval } = globalThis;

export const systemClock: Clock = {
  now: () => Date.now(),
  steadyNow,
  onJump: createJumpWatch(),
  hold() {
    const handle = setRealInterval(() => {}, TIMEOUT_MS_MAX);
    return { cancel: () => clearRealInterval(handle) };
  },
  schedule(delayMs, callback) {
    let handle: NodeJS.Timeout;
    const arm = (remainingMs: number) => {
      const stepMs = Math.min(Math.max(remainingMs, 0), TIMEOUT_MS_MAX);
      handle = setTimeout(
        () => (remainingMs > stepMs ? arm(remainingMs - stepMs) : callback()),
        stepMs,
      );
      handle.unref();
    };
    arm(delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};

/** Keeps the process alive until `work` settles, even if the work waits only for timers. */
export function keepAlive<T>(clock: Clock, work: Promise<T>): Promise<T> {
  const hold = clock.hold?.();
  return hold ? work.finally(() => hold.cancel()) : work;
}

/** A system clock whose timers keep the process alive. */
export const foregroundClock: Clock = {
  ...systemClock,
  schedule(delayMs, callback) {
    const handle = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};

/**
 * Returns monotonic time, or `Date.now()` under the fake timers of Vitest or Jest, which may have
 * replaced Date but not `performance`.
 */
function steadyNow(): number {
  return 'clock' in Date ? Date.now() : performance.timeOrigin + performance.now();
}

const JUMP_POLL_MS = 5000;
/**
 * The smallest clock change that counts as a jump. Smaller differences are ordinary clock slewing.
 */
const JUMP_MS_MIN = 1000;

/** Polls for clock jumps while there are listeners, because there is no event for them. */
function createJumpWatch(): (listener: () => void) => () => void {
  const listeners = new Set<() => void>();
  let timer: NodeJS.Timeout | undefined;
  let offsetMs = 0;
  const look = () => {
    const before = offsetMs;
    offsetMs = Date.now() - steadyNow();
    if (Math.abs(offsetMs - before) >= JUMP_MS_MIN) for (const listener of listeners) listener();
  };
  return (listener) => {
    if (listeners.size === 0) {
      offsetMs = Date.now() - steadyNow();
      timer = setInterval(look, JUMP_POLL_MS).unref();
    }
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) clearInterval(timer);
    };
  };
}

/** Resolves after `delayMs`, or at once when `signal` is aborted (never rejects). */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const timer = clock.schedule(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    const onAbort = () => {
      timer.cancel();
      resolve();
    };
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}
