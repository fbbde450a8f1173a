// Advances a manual clock in small steps, so that loops which sleep on it keep up.
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ManualClock } from '../../base/manual-clock.ts';

export async function passTimeUntil<T>(clock: ManualClock, promise: Promise<T>): Promise<T> {
  const ended = Promise.allSettled([promise]);
  while (!(await Promise.race([ended, nextTurn()]))) {
    const dueMs = clock.nextDueMs();
    if (dueMs !== undefined) clock.advance(dueMs - clock.now());
  }
  return await promise;
}
