// Rate-limits status writes in which only counts have changed (SS-549). All sets share one rate,
// because the API server is the bottleneck when many change at once.
import { findCondition } from '../../../core/api/meta/conditions.ts';
import type { AnySet, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import { WriteThrottle } from '../../../core/workload/write-throttle.ts';
import { onlyCountsDiffer } from '../plan/status.ts';

/**
 * The number of sets that can be busy at the normal write period. With more busy sets, the period
 * grows with their number.
 */
const SETS_AT_FULL_RATE = 4;
/** Counts are never more than this many periods old. */
const PERIODS_MAX = 10;

export class StatusThrottle {
  readonly #periodMs: number;
  readonly #pace = new WriteThrottle(() => this.#sharedPeriodMs());
  /** The time of each busy set's last status write, oldest first. */
  readonly #busy = new Map<string, number>();

  /** `periodMs` is the interval between writes for a single busy set. 0 disables the limit. */
  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  written(key: string, nowMs: number): void {
    this.#pace.written(key, nowMs);
    this.#busy.delete(key);
    this.#busy.set(key, nowMs);
  }

  /**
   * True if the status may wait for its turn. While many sets are busy, that includes the progress
   * of an update. The next write still finds the counts higher, and restarts the progress deadline.
   */
  mayWait(set: AnySet, status: AnySetStatus): boolean {
    if (onlyCountsDiffer(set, status)) return true;
    const isCrowded = this.#busy.size > SETS_AT_FULL_RATE;
    return isCrowded && onlyCountsDiffer(set, withStoredProgress(set, status));
  }

  /** Milliseconds until the status may be written again; 0: now. */
  waitMs(key: string, nowMs: number): number {
    for (const [other, writtenMs] of this.#busy) {
      // A set counts as busy for twice the longest period, so that it is not dropped while it waits
      // for its next write.
      if (nowMs - writtenMs < 2 * PERIODS_MAX * this.#periodMs) break;
      this.#busy.delete(other);
    }
    return this.#pace.waitMs(key, nowMs);
  }

  forget(key: string): void {
    this.#pace.forget(key);
    this.#busy.delete(key);
  }

  #sharedPeriodMs(): number {
    const periods = Math.ceil(this.#busy.size / SETS_AT_FULL_RATE);
    return this.#periodMs * Math.min(PERIODS_MAX, periods);
  }
}

/** The status with the stored values of what follows from the counts during an update. */
function withStoredProgress({ status: stored }: AnySet, status: AnySetStatus): AnySetStatus {
  const before = findCondition(stored?.conditions, 'Progressing');
  if (before?.reason !== 'Updating') return status;
  const conditions = status.conditions?.map((one) =>
    one.type === 'Progressing' ? { ...one, lastUpdateTime: before.lastUpdateTime } : one,
  );
  return { ...status, conditions, updatedAvailableReplicas: stored?.updatedAvailableReplicas };
}
