// The dashboard's only access to the system clock.
import { signal } from '@preact/signals';

export const nowMs = (): number => Date.now();

/** What shows an age reads this, and is drawn again each second. */
export const second = signal(nowMs());
setInterval(() => (second.value = nowMs()), 1000);

/** Returns what cancels it. */
export function later(delayMs: number, callback: () => void): () => void {
  const timer = setTimeout(callback, delayMs);
  return () => clearTimeout(timer);
}
