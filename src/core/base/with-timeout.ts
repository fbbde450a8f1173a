// Adds a timeout to a signal.

/**
 * Aborts with `signal`, or after `timeoutMs`. On Node.js 20, a timeout signal that only
 * `AbortSignal.any` refers to is garbage-collected, and then never fires. A listener keeps it.
 */
export function withTimeout(signal: AbortSignal, timeoutMs: number): AbortSignal {
  const timeout = AbortSignal.timeout(timeoutMs);
  timeout.addEventListener('abort', () => {}, { once: true });
  return AbortSignal.any([signal, timeout]);
}
