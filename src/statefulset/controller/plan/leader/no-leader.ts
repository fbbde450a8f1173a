// Reports ready members of which none has the labels of the leader (OS-339). That blocks nothing,
// because a rollout may be the repair.
import { formatSelector } from '../../../../core/api/meta/labels.ts';
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { MOVE_ANNOTATION } from '../../../../core/api/ordinal/move-record.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { isLeaderPod } from '../../../../core/workload/plan/leader-pod.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';
import type { Snapshot } from '../snapshot.ts';

/** An election takes less time than this. */
const LEADERLESS_MS_MAX = 60_000;

export function isLeaderless({
  set,
  pods,
  group = [],
}: Pick<Snapshot, 'set' | 'pods' | 'group'>): boolean {
  if (!set.spec?.leader?.selector) return false;
  // The leader may be in the other cluster of a move, or in another set of the rollout group.
  const mayBeElsewhere =
    set.metadata.annotations?.[MOVE_ANNOTATION] !== undefined ||
    group.some(
      ({ spec, status }) =>
        spec?.serviceName === set.spec?.serviceName && status?.leader && !status.leader.lostTime,
    );
  return !mayBeElsewhere && pods.some(isRunningReady) && !pods.some((pod) => isLeaderPod(set, pod));
}

/** The value of `status.leaderlessTime`. */
export function leaderlessTimeOf(snapshot: Snapshot): string | undefined {
  if (!isLeaderless(snapshot)) return undefined;
  return snapshot.set.status?.leaderlessTime ?? formatTime(snapshot.nowMs);
}

/** The time from which the set has the condition. */
export function noLeaderDueMs({ leaderlessTime }: Partial<AnySetStatus>): number | undefined {
  const sinceMs = parseTime(leaderlessTime);
  return sinceMs === undefined ? undefined : sinceMs + LEADERLESS_MS_MAX;
}

export function noLeaderMessage({ spec }: AnySet): string {
  const selector = parsedSelector(spec?.leader?.selector);
  const text = selector ? formatSelector(selector) : 'which is invalid';
  return `the set has ready members but no leader: no pod matches spec.leader.selector (${text}), so a rollout or a drain may stop the real leader first, without a hand-over`;
}
