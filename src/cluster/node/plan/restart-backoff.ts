// The back-off before an exited container is restarted. It starts at 10 s, doubles up to 5 min, and
// is reset after 10 min without a restart. The first restart is immediate.

export interface RestartBackoff {
  readonly delayMs: number;
  /** When this delay was set, that is: the time of the last restart. */
  readonly updatedAtMs: number;
}

/**
 * `forgetMs`: a container that ran this long after its last restart starts over at the initial
 * delay.
 */
export const RESTART_BACKOFF = { initialMs: 10_000, maxMs: 300_000, forgetMs: 600_000 } as const;

/** The delays under the kubelet's setting `maxContainerRestartPeriod`. */
export function restartDelays(maxMs: number = RESTART_BACKOFF.maxMs) {
  return { initialMs: Math.min(RESTART_BACKOFF.initialMs, maxMs), maxMs };
}

export type RestartDecision =
  | { readonly open: true; readonly next: RestartBackoff }
  | { readonly open: false; readonly untilMs: number; readonly delayMs: number };

/**
 * Decides whether a container that exited at `finishedAtMs` may restart now. If so, the caller must
 * store `next` as its new backoff.
 */
export function decideRestart(
  backoff: RestartBackoff | undefined,
  { finishedAtMs, nowMs }: { finishedAtMs: number; nowMs: number },
  maxDelayMs?: number,
): RestartDecision {
  const { initialMs, maxMs } = restartDelays(maxDelayMs);
  const { forgetMs } = RESTART_BACKOFF;
  if (backoff === undefined || nowMs - backoff.updatedAtMs > forgetMs) {
    return { open: true, next: { delayMs: initialMs, updatedAtMs: nowMs } };
  }
  const untilMs = finishedAtMs + backoff.delayMs;
  if (nowMs < untilMs) return { open: false, untilMs, delayMs: backoff.delayMs };
  return {
    open: true,
    next: { delayMs: Math.min(backoff.delayMs * 2, maxMs), updatedAtMs: nowMs },
  };
}
