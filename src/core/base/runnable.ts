// The common lifecycle interface of all components that start and stop.
import { assert } from './pure/assert.ts';

export interface Runnable {
  /** Resolves when ready to serve. */
  start(): Promise<void>;
  /** Resolves when the component has completely stopped. It may be called twice. */
  stop(): Promise<void>;
}

/** Stops all parts in order, even if some fail, and then throws the first error. */
export async function stopAll(parts: Iterable<Pick<Runnable, 'stop'>>): Promise<void> {
  const failures: unknown[] = [];
  for (const part of parts) {
    await part.stop().catch((error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

/**
 * Combines Runnables into one that can be started once. It starts the parts in order and stops them
 * in reverse. If a part fails to start, the earlier parts are stopped.
 */
export function inSequence(parts: readonly Runnable[]): Runnable {
  const running: Runnable[] = [];
  let begun = false;
  const stop = () => stopAll(running.splice(0).toReversed());
  return {
    async start() {
      assert(!begun, 'it is started once');
      begun = true;
      try {
        for (const part of parts) {
          running.push(part);
          await part.start();
        }
      } catch (error) {
        await stop();
        throw error;
      }
    },
    stop,
  };
}
