// Which pod leads, and its record in `status.leader`, which a restarted controller reads (OS-326).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { matches } from '../../../../core/api/meta/labels.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { parsedSelector } from '../../../../core/workload/plan/selector.ts';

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
  const leader = pods.find((pod) => leads(set, pod));
  if (leader) return { name: nameOf(leader) };
  return before && { name: before.name, lostTime: before.lostTime ?? formatTime(nowMs) };
}

/** True for the pod that has the labels of the leader. */
export function leads({ spec }: AnySet, { metadata }: Pod): boolean {
  const selector = spec?.leader && parsedSelector(spec.leader.selector);
  return selector !== undefined && matches(selector, metadata.labels);
}
