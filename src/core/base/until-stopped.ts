// The life cycle of a command that runs until it receives a signal.

export interface StopRequest {
  /** Aborted by SIGUSR2, which `ordinal down --now` sends to skip the graceful shutdown. */
  readonly hurry: AbortSignal;
}

export interface Stoppable {
  stop(request: StopRequest): Promise<void>;
  /** Called when a second signal ends the process at once. */
  onAbandon?(): void;
}

/** One Ctrl-C can arrive twice: from the terminal, and from npm, which passes it on. */
const SAME_SIGNAL_MS = 300;

/** Exit code of a program that was interrupted. */
export const INTERRUPTED = 130;

/** Calls `ask` on the first SIGINT or SIGTERM, and `insist` on a later one. */
export function onStopSignal(ask: () => void, insist: () => void): { stop(): void } {
  let askedMs: number | undefined;
  const listener = () => {
    const nowMs = performance.now();
    if (askedMs === undefined) {
      askedMs = nowMs;
      ask();
    } else if (nowMs - askedMs > SAME_SIGNAL_MS) insist();
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, listener);
  return {
    stop() {
      for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, listener);
    },
  };
}

/** Waits for SIGINT or SIGTERM and stops gracefully; a second signal ends the process at once. */
export async function untilStopped(running: Stoppable): Promise<number> {
  const hurry = new AbortController();
  await new Promise<void>((resolve) => {
    onStopSignal(resolve, () => {
      running.onAbandon?.();
      process.exit(INTERRUPTED);
    });
    process.on('SIGUSR2', () => {
      hurry.abort();
      resolve();
    });
  });
  await running.stop({ hurry: hurry.signal });
  return 0;
}

/**
 * Resolves at the first SIGINT or SIGTERM, or with the result of `ended`, and keeps the process
 * alive until then. A second signal exits immediately.
 */
export async function untilSignal<T>(ended: Promise<T>): Promise<T | undefined> {
  const staying = setInterval(() => {}, 2 ** 30);
  let signals = { stop() {} };
  const asked = new Promise<undefined>((resolve) => {
    const insist = () => process.exit(INTERRUPTED);
    signals = onStopSignal(() => resolve(undefined), insist);
  });
  // After a signal the handlers stay installed, so that a second one can cut the shutdown short.
  void ended.then(
    () => signals.stop(),
    () => signals.stop(),
  );
  try {
    return await Promise.race([asked, ended]);
  } finally {
    clearInterval(staying);
  }
}
