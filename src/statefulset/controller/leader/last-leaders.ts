// Tracks each set's last leader and how long the set has had no leader, because that cannot be read
// from the pods once the leader's pod is deleted. The status preserves the last leader across
// controller restarts (OS-326), but the timer starts again after a restart.
import type { Pod } from '../../../core/api/generated/types.ts';
import { keyOf, uidOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { type Clock, monotonicMs } from '../../../core/base/clock.ts';
import { type LeaderRecord, leaderRecord } from '../plan/leader/leader-record.ts';
import type { Snapshot } from '../plan/snapshot.ts';

interface Known {
  readonly uid: string;
  readonly record: LeaderRecord;
  /** When this process first saw the set without a leader. */
  readonly lostMs: number | undefined;
}

export class LeaderTracker {
  /**
   * The last known leader by set key. It is more recent than the status while status writes are
   * failing.
   */
  readonly #known = new Map<string, Known>();

  look(set: AnySet, pods: readonly Pod[], clock: Clock): Pick<Snapshot, 'leader' | 'lostLeader'> {
    const key = keyOf(set);
    const uid = uidOf(set);
    const nowMs = monotonicMs(clock);
    const found = this.#known.get(key);
    const known = found?.uid === uid ? found : undefined;
    const before = known?.record ?? set.status?.leader;
    const record = leaderRecord(set, pods, { before, nowMs: clock.now() });
    if (!record) {
      this.#known.delete(key);
      return {};
    }
    const lostMs = record.lostTime === undefined ? undefined : (known?.lostMs ?? nowMs);
    this.#known.set(key, { uid, record, lostMs });
    if (lostMs === undefined) return { leader: record };
    return { leader: record, lostLeader: { ...record, forMs: nowMs - lostMs } };
  }

  forget(key: string): void {
    this.#known.delete(key);
  }
}
