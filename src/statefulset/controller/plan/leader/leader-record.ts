// Which pod leads, and its record in `status.leader`, which a restarted controller reads (OS-326).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';

export type LeaderRecord = NonNullable<AnySetStatus['leader']>;

/**
 * Returns the value of `status.leader`, except for `departing`, which the plan adds. Undefined if
 * the set has no `spec.leader` or has never had a leader.
 */
export function leaderRecord(
  set: AnySet,
  pods: readonly Pod[],
  { before, nowMs }: { before: LeaderRecord | undefined; nowMs: number },
): LeaderRecord | undefined {
  if (!set.spec?.leader) return undefined;
  const leaders = pods.filter((pod) => isLeaderPod(set, pod));
  const ready = leaders.filter((pod) => isRunningReady(pod) && !isTerminating(pod));
  const rivals = ready.length > 1 && {
    rivals: ready.map(nameOf).toSorted().join(', '),
    rivalsTime: before?.rivalsTime ?? formatTime(nowMs),
  };
  if (leaders[0]) return { name: nameOf(leaders[0]), ...rivals };
  return before && { name: before.name, lostTime: before.lostTime ?? formatTime(nowMs) };
}

/** During a switchover, the old leader may keep its labels for a moment. */
const RIVALS_MS_MAX = 10_000;

/** OS-338: the time from which several leaders make the set unready. */
export function rivalLeadersDueMs(record: LeaderRecord | undefined): number | undefined {
  const sinceMs = parseTime(record?.rivalsTime);
  return sinceMs === undefined ? undefined : sinceMs + RIVALS_MS_MAX;
}
