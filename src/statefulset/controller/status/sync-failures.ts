// Distinguishes a sync that keeps failing from one that lost a race, so that only the former is
// reported in the status of its set (OS-105).
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { keyOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { type Clock, steadyMs } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import { TransientError } from '../../../core/client/controller-context.ts';
import { SYNC_FAILED } from '../plan/rollout/conditions.ts';

/** A cache catches up in less time, and retries that back off come a few times within it. */
const LASTING_MS = 2000;
const LASTING_TRIES = 3;
/** The errors of many pods may be joined in one. */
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
    const nowMs = steadyMs(this.#clock);
    const streak = this.#streaks.get(key) ?? { sinceMs: nowMs, tries: 0 };
    this.#streaks.set(key, streak);
    const isLasting = ++streak.tries >= LASTING_TRIES && nowMs - streak.sinceMs >= LASTING_MS;
    if (!isLasting) return shown;
    // Each new message is a write, which queues the set again without the back-off.
    this.#streaks.set(key, { sinceMs: nowMs, tries: 0 });
    return errorMessage(error).slice(0, MESSAGE_CHARS_MAX);
  }

  forget(key: string): void {
    this.#streaks.delete(key);
  }
}
