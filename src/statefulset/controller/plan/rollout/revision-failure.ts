// A revision whose rollout has failed keeps the reason in an annotation (OS-331), because the
// status of the set forgets it when the template changes.
import type { ControllerRevision, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { isStopped, type AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import { revisionOf } from '../../../../core/api/ordinal/pod-identity.ts';
import {
  cannotRun,
  failsToStart,
  isOnlyPending,
  problemOf,
} from '../../../../core/workload/plan/pod-health.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { recordedFailure, ROLLOUT_FAILED } from '../../../../core/workload/plan/revision-data.ts';
import type { Snapshot } from '../snapshot.ts';

const patch = (value: string | null) => ({
  metadata: { annotations: { [ROLLOUT_FAILED]: value } },
});

/**
 * Returns the merge patch that sets or clears the failure annotation on the revision of the set's
 * template. Undefined if no change is needed.
 */
export function failurePatch(revision: ControllerRevision, status: AnySetStatus) {
  const { reason, message = '' } = findCondition(status.conditions, 'Progressing') ?? {};
  if (recordedFailure(revision) !== undefined) {
    return reason === 'Complete' && hasWorked(status) ? patch(null) : undefined;
  }
  const isFailing = reason === 'VerifyFailed' || reason === 'ProgressDeadlineExceeded';
  const hasFailed = reason === 'UpdateUndone' || (isFailing && !hasWorked(status));
  return hasFailed ? patch(message) : undefined;
}

/** A stop removes the pods that show a failing rollout, often before its deadline. */
export function failuresAtStop(
  snapshot: Snapshot,
): { revision: ControllerRevision; body: object }[] {
  const { set, pods, revisions, nowMs } = snapshot;
  if (!isStopped(set) || set.status?.stop) return [];
  // Without a ready member, a pod that runs may only lack its quorum.
  const hasReady = pods.some(isRunningReady);
  const fails = (pod: Pod) =>
    !isTerminating(pod) &&
    !isOnlyPending(pod) &&
    failsToStart(pod, nowMs) &&
    (hasReady || cannotRun(pod));
  return (revisions.known ?? []).flatMap((revision) => {
    const own = pods.filter((pod) => revisionOf(pod) === nameOf(revision));
    const isNew = nameOf(revision) !== nameOf(revisions.current) && !own.some(isRunningReady);
    const pod = isNew && recordedFailure(revision) === undefined && own.find(fails);
    if (!pod) return [];
    const problem = problemOf(pod) ?? 'it did not become ready';
    return { revision, body: patch(`the rollout was stuck at pod ${nameOf(pod)}: ${problem}`) };
  });
}

/**
 * True if the revision has run successfully. A set that cannot scale up also misses its progress
 * deadline, but then its template is not to blame.
 */
function hasWorked({ currentRevision, updateRevision, updatedAvailableReplicas }: AnySetStatus) {
  return currentRevision === updateRevision && (updatedAvailableReplicas ?? 0) > 0;
}
