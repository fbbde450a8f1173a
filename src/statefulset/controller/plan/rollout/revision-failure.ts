// A revision whose rollout has failed keeps the reason in an annotation (OS-331), because the
// status of the set forgets it when the template changes.
import type { ControllerRevision } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import type { AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';

const ROLLOUT_FAILED = 'apps.ordinal.dev/rollout-failed';

/** Why the last rollout of the revision failed; undefined if none is known to have failed. */
export function recordedFailure({ metadata }: ControllerRevision): string | undefined {
  return metadata.annotations?.[ROLLOUT_FAILED];
}

/**
 * Returns the merge patch that sets or clears the failure annotation on the revision of the set's
 * template. Undefined if no change is needed.
 */
export function failurePatch(revision: ControllerRevision, status: AnySetStatus) {
  const { reason, message = '' } = findCondition(status.conditions, 'Progressing') ?? {};
  const patch = (value: string | null) => ({
    metadata: { annotations: { [ROLLOUT_FAILED]: value } },
  });
  if (recordedFailure(revision) !== undefined) {
    return reason === 'Complete' && hasWorked(status) ? patch(null) : undefined;
  }
  const isFailing = reason === 'VerifyFailed' || reason === 'ProgressDeadlineExceeded';
  const hasFailed = reason === 'UpdateUndone' || (isFailing && !hasWorked(status));
  return hasFailed ? patch(message) : undefined;
}

/**
 * True if the revision has run successfully. A set that cannot scale up also misses its progress
 * deadline, but then its template is not to blame.
 */
function hasWorked({ currentRevision, updateRevision, updatedAvailableReplicas }: AnySetStatus) {
  return currentRevision === updateRevision && (updatedAvailableReplicas ?? 0) > 0;
}
