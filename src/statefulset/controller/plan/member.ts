// A member is an ordinal that the set is to run, with its pod if it has one. Any other pod of the
// set is condemned.
import type { Pod } from '../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { podNameOf } from '../../../core/api/ordinal/members.ts';
import { matchesSpec, type PodSummary } from './cache/pod-facts.ts';
import { needsMigration } from './claims.ts';
import { matchesMemberSpec } from './new-pod.ts';
import type { Action, Snapshot, Wait } from './snapshot.ts';
import { awaitsRestart } from './volumes/held-growth.ts';

export interface Member {
  readonly ordinal: number;
  readonly podName: string;
  /** Undefined if the pod has to be created. */
  readonly pod: Pod | undefined;
  /**
   * The pod's revision (see `effectiveRevisionOf`). For a missing pod, it is the revision that a
   * new pod would get under the partition.
   */
  readonly revisionName: string;
  readonly unavailable: boolean;
  /** The pod is terminating. */
  readonly isDeleting: boolean;
  /** The pod is available and has its identity and storage. Only its PVCs may need a change. */
  readonly isSettled: boolean;
}

export function memberFromPod(
  snapshot: Snapshot,
  facts: PodSummary,
  { specKey, isAvailable, revision }: { specKey: string; isAvailable: boolean; revision: string },
): Member {
  const { set } = snapshot;
  const { pod, ordinal, isTerminating, isRunningReady } = facts;
  const isToStay = !needsMigration(snapshot, ordinal) && !awaitsRestart(snapshot, pod, ordinal);
  const fits = matchesSpec(facts, set, specKey) && isToStay;
  const unavailable = isTerminating || !isAvailable;
  return {
    ordinal,
    podName: fits ? nameOf(pod) : podNameOf(set, ordinal),
    pod,
    revisionName: revision,
    unavailable,
    isDeleting: isTerminating,
    isSettled: fits && isRunningReady && !unavailable,
  };
}

/**
 * Returns the revision that a pod counts as having. If the pod must be replaced for a reason other
 * than its template (OS-204, OS-402, OS-404, OS-410), the result is empty, so that the rolling
 * update treats the pod as outdated.
 */
export function effectiveRevisionOf(
  snapshot: Snapshot,
  facts: PodSummary,
  specKey: string,
): string {
  const { set } = snapshot;
  const { pod, ordinal, revisionName } = facts;
  if (needsMigration(snapshot, ordinal) || awaitsRestart(snapshot, pod, ordinal)) return '';
  if (set.kind !== 'OrdinalSet' || matchesSpec(facts, set, specKey)) return revisionName;
  return matchesMemberSpec(set, pod, ordinal) ? revisionName : '';
}

export interface MemberDecision {
  readonly actions: readonly Action[];
  /** In an ordered set, true makes the members with higher ordinals wait. */
  readonly blocksNextMembers: boolean;
  /** What the pod of the member waits for. */
  readonly wait: Wait | undefined;
  /**
   * In an ordered set, true lets the sync handle the other members, but blocks the scale-down and
   * update steps.
   */
  readonly blocksLaterSteps?: boolean;
}

export function deletionOf(pod: Pod, why: 'terminal' | 'update'): Action {
  return { type: 'delete-pod', name: nameOf(pod), uid: uidOf(pod), why };
}
