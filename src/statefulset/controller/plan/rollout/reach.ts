// How far an update reaches: which members are to have the update revision.
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { ordinalStart } from '../../../../core/api/ordinal/members.ts';

/** Members below this ordinal keep their revision (SS-441). In a paused set, all do (OS-301). */
export function firstOrdinalToUpdate({ spec }: AnySet, start: number): number {
  if (spec?.paused === true) return Infinity;
  return start + (spec?.updateStrategy?.rollingUpdate?.partition ?? 0);
}

/** SS-421: a lost pod below the partition returns with the current revision. */
export const isBelowPartition = (set: AnySet, ordinal: number) =>
  ordinal < ordinalStart(set) + (set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0);

export function isInUpdateRange(set: AnySet, ordinal: number): boolean {
  const isRolling = set.spec?.updateStrategy?.type === 'RollingUpdate';
  return isRolling && ordinal >= firstOrdinalToUpdate(set, ordinalStart(set));
}
