// Records the members that may be registered in the application, so that each of them runs
// `hooks.leave` when it is removed, whatever has happened to its pod (OS-307).
import { isTerminating } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { hasLeft, isLeaving } from '../../../../core/api/ordinal/hook-marks.ts';
import { claimNames, desiredOrdinals } from '../../../../core/api/ordinal/members.ts';
import { MOVE_ANNOTATION } from '../../../../core/api/ordinal/move-record.ts';
import { formatOrdinals, listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { ordinalOf } from '../../../../core/api/ordinal/pod-identity.ts';
import { skipsLeave } from '../../../../core/api/ordinal/skip-leave.ts';
import { memoized } from '../../../../core/base/pure/memoize.ts';
import { hasStarted } from '../../../../core/workload/plan/pod-health.ts';
import { readyLongEnoughAtMs } from '../../../../core/workload/plan/working-pods.ts';
import type { Snapshot } from '../snapshot.ts';

/**
 * The members that the status records as started. It falls back to `status.members`, because
 * earlier versions recorded only the members that had joined.
 */
export const startedMembersOf = memoized(({ spec, status }: AnySet): ReadonlySet<number> =>
  listedOrdinals(spec?.hooks?.leave && (status?.startedMembers ?? status?.members)),
);

/** The recorded members, updated from the current pods. */
export function currentStartedMembers({ set, pods }: Snapshot): number[] {
  if (!set.spec?.hooks?.leave) return [];
  // A member that has moved to another cluster is still in use there, so this cluster must not run
  // its `leave` hook.
  const isMoved = (ordinal: number) =>
    set.metadata.annotations?.[MOVE_ANNOTATION] !== undefined &&
    desiredOrdinals(set).indexOf(ordinal) < 0;
  const started = new Set(startedMembersOf(set));
  for (const pod of pods) {
    if (hasLeft(pod)) started.delete(ordinalOf(pod));
    else if (hasStarted(pod) && !(isTerminating(pod) && isLeaving(set, pod)))
      started.add(ordinalOf(pod));
  }
  return [...started].filter((ordinal) => !skipsLeave(set, ordinal) && !isMoved(ordinal));
}

/**
 * The members that have left but still have their PVCs. A member stays in this list until those
 * PVCs are gone, or until it works again with them.
 */
export function leftMembersWithClaims({ set, pods, claim, nowMs }: Snapshot): number[] {
  if (!set.spec?.hooks?.leave) return [];
  const left = listedOrdinals(set.status?.leftMembers);
  for (const pod of pods) {
    if (hasLeft(pod)) left.add(ordinalOf(pod));
    else if (readyLongEnoughAtMs(pod) <= nowMs) left.delete(ordinalOf(pod));
  }
  return [...left].filter((ordinal) => claimNames(set, ordinal).some(claim));
}

/** Adds `startedMembers` and `leftMembers` to the status. */
export function withStartedMembers(status: AnySetStatus, snapshot: Snapshot): AnySetStatus {
  if (!snapshot.set.spec?.hooks?.leave) return status;
  const leftMembers = formatOrdinals(leftMembersWithClaims(snapshot));
  return {
    ...status,
    startedMembers: formatOrdinals(currentStartedMembers(snapshot)),
    ...(leftMembers && { leftMembers }),
  };
}
