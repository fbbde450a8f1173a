// Tells whether a rollout without progress is the fault of its revision. Only then may
// `onFailure: Undo` move members backwards, because they may have converted their data (OS-305).
import { isOnLostNode, isStarting } from '../../../../core/workload/plan/pod-health.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import { RESIZING_ANNOTATION } from '../identity.ts';
import type { Member } from '../member.ts';
import type { Snapshot } from '../snapshot.ts';
import { historyOf } from './history.ts';

/** The members that have the update revision, and are starting with it. */
export function startingMembers({ revisions }: Snapshot, members: readonly Member[]): number[] {
  const update = internedNameOf(revisions.update);
  return members.flatMap(({ pod, ordinal, revisionName, unavailable, isDeleting }) =>
    pod && unavailable && !isDeleting && revisionName === update && isStarting(pod) ? ordinal : [],
  );
}

/** True if a member was given the update revision, and neither works nor is starting with it. */
export function hasFailedMember(snapshot: Snapshot, members: readonly Member[]): boolean {
  const update = internedNameOf(snapshot.revisions.update);
  if (startingMembers(snapshot, members).length > 0) return false;
  return members.some(({ pod, ordinal, revisionName, unavailable, isDeleting }) => {
    if (!pod) return historyOf(snapshot).updated.has(ordinal);
    if (pod.metadata.annotations?.[RESIZING_ANNOTATION] !== undefined) return true;
    return revisionName === update && unavailable && !isDeleting && !isOnLostNode(pod);
  });
}
