// How far an update reaches: which members are to have the update revision.
import type { ControllerRevision } from '../generated/types.ts';
import type { AnySet } from './any-set.ts';
import { desiredOrdinals, ordinalStart } from './members.ts';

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

/**
 * SS-421 … SS-424: which revision a StatefulSet builds a new pod from. An OrdinalSet may let the
 * member keep its own instead (`newPodOf`).
 */
export function revisionForNewPod(
  set: AnySet,
  ordinal: number,
  { current, update }: { current: ControllerRevision; update: ControllerRevision },
): ControllerRevision {
  const strategy = set.spec?.updateStrategy;
  if (strategy?.type !== 'RollingUpdate') return update;
  const start = ordinalStart(set);
  const boundary = strategy.rollingUpdate
    ? firstOrdinalToUpdate(set, start)
    : start + (set.status?.currentReplicas ?? 0);
  return ordinal < boundary ? current : update;
}

/** Whether the status counts as updated all members that the controller updates by itself. */
export function hasUpdatedAllInReach(set: AnySet): boolean {
  const type = set.spec?.updateStrategy?.type;
  const first = type === 'OnDelete' ? Infinity : firstOrdinalToUpdate(set, ordinalStart(set));
  const { count, ordinalAt } = desiredOrdinals(set);
  const outdated = count - (set.status?.updatedReplicas ?? 0);
  return outdated <= 0 || ordinalAt(outdated - 1) < first;
}
