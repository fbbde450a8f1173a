// The dashboard's only access to the system clock.
import { signal } from '@preact/signals';

export const nowMs = (): number => Date.now();

/** Components that show an age read this signal, and so re-render each second. */
export const currentTimeSignal = signal(nowMs());
setInterval(() => (currentTimeSignal.value = nowMs()), 1000);

/** Returns a function that cancels the timer. */
export function runAfterDelay(delayMs: number, callback: () => void): () => void {
  const timer = setTimeout(callback, delayMs);
  return () => clearTimeout(timer);
}
