// What `status.leader` says, so that a controller that has just started knows it too (OS-326).
import type { Pod } from '../../../api/generated/types.ts';
import { nameOf } from '../../../api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../api/ordinal/any-set.ts';
import { formatTime } from '../../../base/time.ts';
import { leads } from './hooks.ts';
import { parsePodName } from './identity.ts';
import { isExtra } from './surge.ts';

export type LeaderRecord = NonNullable<AnySetStatus['leader']>;

/** Undefined for a set without `leader`, and until a member has led. */
export function leaderRecord(
  set: AnySet,
  pods: readonly Pod[],
  { before, nowMs }: { before: LeaderRecord | undefined; nowMs: number },
): LeaderRecord | undefined {
  if (!set.spec?.leader) return undefined;
  // Any extra member may come to lead and be lost while no controller is watching.
  const extras = pods.filter(isExtra).map(nameOf);
  const leader = pods.find((pod) => leads(set, pod));
  if (leader) return { name: nameOf(leader), ...highestOf(extras) };
  if (!before) return undefined;
  const { name, lostTime = formatTime(nowMs), lastExtra } = before;
  return { name, lostTime, ...highestOf(lastExtra ? [...extras, lastExtra] : extras) };
}

function highestOf(names: readonly string[]): Pick<LeaderRecord, 'lastExtra'> {
  const [lastExtra] = names.toSorted((a, b) => parsePodName(b).ordinal - parsePodName(a).ordinal);
  return lastExtra === undefined ? {} : { lastExtra };
}
