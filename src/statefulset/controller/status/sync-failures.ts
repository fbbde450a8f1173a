// Distinguishes a sync that keeps failing from one that lost a race, so that only the former is
// reported in the status of its set (OS-105).
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { keyOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { SYNC_FAILED } from '../../../core/api/ordinal/condition-names.ts';
import { type Clock, monotonicMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { TransientError } from '../../../core/client/controller-context.ts';

/**
 * A failure is reported once it has lasted this long and this many tries. A stale cache catches up
 * sooner, and the back-off allows a few retries within this time.
 */
const LASTING_MS = 2000;
const LASTING_TRIES = 3;
/** The length limit of the message, which may combine the errors of many pods. */
const MESSAGE_CHARS_MAX = 1000;

export class SyncFailures {
  readonly #clock: Clock;
  /** By key of a set: the failures since its last successful sync. */
  readonly #streaks = new Map<string, { readonly sinceMs: number; tries: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records how a sync ended, and returns the failure that the status is to show, if any. */
  note(set: AnySet, error: unknown): string | undefined {
    const key = keyOf(set);
    if (error === undefined) return void this.#streaks.delete(key);
    const shown = findCondition(set.status?.conditions, SYNC_FAILED)?.message;
    if (error instanceof TransientError) return shown;
    const nowMs = monotonicMs(this.#clock);
    const streak = this.#streaks.get(key) ?? { sinceMs: nowMs, tries: 0 };
    this.#streaks.set(key, streak);
    const isLasting = ++streak.tries >= LASTING_TRIES && nowMs - streak.sinceMs >= LASTING_MS;
    if (!isLasting) return shown;
    // Restart the streak to limit how often the message changes. Each new message is a status
    // write, which requeues the set without back-off.
    this.#streaks.set(key, { sinceMs: nowMs, tries: 0 });
    return errorMessage(error).slice(0, MESSAGE_CHARS_MAX);
  }

  forget(key: string): void {
    this.#streaks.delete(key);
  }
}
