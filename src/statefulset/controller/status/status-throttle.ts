// Rate-limits status writes in which only counts have changed (SS-549). All sets share one rate,
// because the API server is the bottleneck when many change at once.
import { findCondition } from '../../../core/api/meta/conditions.ts';
import type { AnySet, AnySetStatus } from '../../../core/api/ordinal/any-set.ts';
import { WriteThrottle } from '../../../core/workload/write-throttle.ts';
import { onlyCountsDiffer } from '../plan/status.ts';

/** The number of sets that can be busy at the normal write period. */
const SETS_AT_FULL_RATE = 4;
/**
 * With more busy sets, the period is their number divided by this. It has to outlast a round over
 * all of them on a slow server, or each step would be written and slow the server further.
 */
const SETS_PER_PERIOD = 2;
/** Counts are never more than this many periods old. */
const PERIODS_MAX = 60;
/** A waiting set asks again after so many periods, because the others may have finished. */
const RECHECK_PERIODS = 10;
/**
 * For how many periods after its last write a set counts as busy. One that still changes must not
 * be dropped while it waits for its next write.
 */
const BUSY_PERIODS = { changing: 2 * PERIODS_MAX, settled: 20 };

export class StatusThrottle {
  readonly #periodMs: number;
  readonly #pace = new WriteThrottle(() => this.#sharedPeriodMs());
  /** The time of each busy set's last status write, oldest first. */
  readonly #busy = { changing: new Map<string, number>(), settled: new Map<string, number>() };

  /** `periodMs` is the interval between writes for a single busy set. 0 disables the limit. */
  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  written(key: string, nowMs: number): void {
    this.forget(key);
    this.#pace.written(key, nowMs);
    this.#busy.changing.set(key, nowMs);
  }

  /** Notes that the set has nothing left to do, and that its status says so. */
  settled(key: string): void {
    const { changing, settled } = this.#busy;
    const writtenMs = changing.get(key);
    if (writtenMs !== undefined && changing.delete(key)) settled.set(key, writtenMs);
  }

  /**
   * True if the status may wait for its turn. While many sets are busy, that includes the progress
   * of an update. The next write still finds the counts higher, and restarts the progress deadline.
   */
  mayWait(set: AnySet, status: AnySetStatus): boolean {
    if (onlyCountsDiffer(set, status)) return true;
    const isCrowded = this.#busyCount() > SETS_AT_FULL_RATE;
    return isCrowded && onlyCountsDiffer(set, withStoredProgress(set, status));
  }

  /** Milliseconds until the set is to ask again; 0: its status may be written now. */
  waitMs(key: string, nowMs: number): number {
    for (const state of ['changing', 'settled'] as const) {
      for (const [other, writtenMs] of this.#busy[state]) {
        if (nowMs - writtenMs < BUSY_PERIODS[state] * this.#periodMs) break;
        this.#busy[state].delete(other);
      }
    }
    return Math.min(this.#pace.waitMs(key, nowMs), RECHECK_PERIODS * this.#periodMs);
  }

  forget(key: string): void {
    this.#pace.forget(key);
    this.#busy.changing.delete(key);
    this.#busy.settled.delete(key);
  }

  #busyCount(): number {
    return this.#busy.changing.size + this.#busy.settled.size;
  }

  #sharedPeriodMs(): number {
    const busy = this.#busyCount();
    const periods = busy > SETS_AT_FULL_RATE ? Math.ceil(busy / SETS_PER_PERIOD) : 1;
    return this.#periodMs * Math.min(PERIODS_MAX, periods);
  }
}

/** The status with the stored values of what follows from the counts during an update. */
function withStoredProgress({ status: stored }: AnySet, status: AnySetStatus): AnySetStatus {
  const before = findCondition(stored?.conditions, 'Progressing');
  if (before?.reason !== 'Updating') return status;
  const conditions = status.conditions?.map((condition) =>
    condition.type === 'Progressing'
      ? { ...condition, lastUpdateTime: before.lastUpdateTime }
      : condition,
  );
  return { ...status, conditions, updatedAvailableReplicas: stored?.updatedAvailableReplicas };
}
