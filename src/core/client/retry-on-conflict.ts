// Repeats a read-modify-write that has lost a race, like client-go's RetryOnConflict.
import { isConflict } from '../api/meta/status-error.ts';

/**
 * Calls `attempt` up to `triesMax` times without a delay, and then throws the last Conflict. On a
 * retry, `attempt` must read the object again.
 */
export async function retryOnConflict<T>(
  triesMax: number,
  attempt: (isRetry: boolean) => Promise<T>,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await attempt(tries > 1);
    } catch (error) {
      if (!isConflict(error) || tries >= triesMax) throw error;
    }
  }
}
