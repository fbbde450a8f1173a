// Pods that found no node, and when each may try again.
import { backoffMs } from '../../../core/base/pure/backoff.ts';

const RETRY = { initialMs: 20, maxMs: 10_000 };

export class PendingPods {
  readonly #pods = new Map<string, { attempts: number; message: string }>();

  /** Records a failed attempt, and returns true if its message has changed. */
  fail(key: string, message: string): boolean {
    const previous = this.#pods.get(key);
    this.#pods.set(key, { attempts: (previous?.attempts ?? 0) + 1, message });
    return previous?.message !== message;
  }

  delete(key: string): void {
    this.#pods.delete(key);
  }

  /**
   * Called after a change in the cluster. Calls `retry` for every pending pod, with its backoff in
   * milliseconds.
   */
  wake(retry: (key: string, delayMs: number) => void): void {
    for (const [key, { attempts }] of this.#pods) retry(key, backoffMs(attempts - 1, RETRY));
  }
}
