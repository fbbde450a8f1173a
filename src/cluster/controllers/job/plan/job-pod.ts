// Reads the index, end time and tracking state of a Job's pods.
import type { ContainerStatus, JobSpec, Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { parseTime } from '../../../../core/base/pure/time.ts';

/** The finalizer that keeps a pod until its Job has counted it. */
export const TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking';
export const COMPLETION_INDEX_KEY = 'batch.kubernetes.io/job-completion-index';
export const FAILURE_COUNT_ANNOTATION = 'batch.kubernetes.io/job-index-failure-count';
export const IGNORED_FAILURE_COUNT_ANNOTATION =
  'batch.kubernetes.io/job-index-ignored-failure-count';

export function hasTrackingFinalizer({ metadata }: Pod): boolean {
  return metadata.finalizers?.includes(TRACKING_FINALIZER) === true;
}

export function completionIndexOf(pod: Pod): number | undefined {
  return numberOf(pod, COMPLETION_INDEX_KEY);
}

function numberOf({ metadata }: Pod, annotation: string): number | undefined {
  const text = metadata.annotations?.[annotation] ?? '';
  return /^[0-9]+$/.test(text) ? Number(text) : undefined;
}

/**
 * The earlier failures of the pod's index, split into those that count towards the backoff limit
 * and those that were ignored.
 */
export function earlierFailures(pod: Pod): { counted: number; ignored: number } {
  const counted = numberOf(pod, FAILURE_COUNT_ANNOTATION) ?? 0;
  const ignored = numberOf(pod, IGNORED_FAILURE_COUNT_ANNOTATION) ?? 0;
  return { counted, ignored };
}

/**
 * True if the Job replaces a pod only after the pod has ended, and not as soon as the pod is
 * terminating.
 */
export function replacesOnlyEndedPods(spec: JobSpec): boolean {
  return spec.podReplacementPolicy === 'Failed' || spec.podFailurePolicy !== undefined;
}

export function hasFailed(pod: Pod, spec: JobSpec): boolean {
  if (pod.status?.phase === 'Failed') return true;
  return !replacesOnlyEndedPods(spec) && isTerminating(pod) && !hasSucceeded(pod);
}

export function hasSucceeded({ status }: Pod): boolean {
  return status?.phase === 'Succeeded';
}

/** The best estimate of when the pod finished, in milliseconds. */
export function endedMs(pod: Pod): number {
  const { metadata, status } = pod;
  const ready = findCondition(status?.conditions, 'Ready');
  const deletedMs = parseTime(metadata.deletionTimestamp);
  return (
    lastExitMs(pod) ??
    (ready?.status === 'False' ? parseTime(ready.lastTransitionTime) : undefined) ??
    (deletedMs && deletedMs - (metadata.deletionGracePeriodSeconds ?? 0) * 1000) ??
    parseTime(metadata.creationTimestamp) ??
    0
  );
}

/** Undefined while a container has not ended. */
function lastExitMs({ spec, status }: Pod): number | undefined {
  const isSidecar = ({ name }: ContainerStatus) =>
    spec?.initContainers?.some(
      (container) => container.name === name && container.restartPolicy === 'Always',
    );
  const sidecars = (status?.initContainerStatuses ?? []).filter(isSidecar);
  const times = [...(status?.containerStatuses ?? []), ...sidecars].map(({ state }) =>
    parseTime(state?.terminated?.finishedAt),
  );
  const known = times.filter((time) => time !== undefined);
  return known.length > 0 && known.length === times.length ? Math.max(...known) : undefined;
}
