// Judges a pod's health from more than its readiness. A database pod is also unready when it lacks
// a quorum, so readiness alone does not show whether the pod's template is at fault.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { isFutureTime, parseTime } from '../../../../core/base/pure/time.ts';
import { isPending, isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { containerStatusesOf } from '../../../../core/workload/plan/working-pods.ts';

/** A pod that has been unready for this long is taken for broken. Until then it may be starting. */
const BROKEN_MS = 30_000;

/** Containers that have run for this long did not crash on their start. */
const STEADY_MS = 10_000;

/**
 * Describes a problem that never occurs during a healthy start, such as a failed image pull. The
 * text stays the same while the kubelet alternates between an error and its back-off, because each
 * new message costs a status write.
 */
export function problemOf(pod: Pod): string | undefined {
  if (findCondition(pod.status?.conditions, 'PodScheduled')?.reason === 'Unschedulable') {
    return 'it cannot be scheduled';
  }
  for (const { name, ready, state, restartCount } of containerStatusesOf(pod)) {
    const reason = state?.waiting?.reason ?? '';
    if (reason.includes('Image')) return `the image of container ${name} cannot be pulled`;
    if (reason.startsWith('CreateContainer')) return `container ${name} cannot be created`;
    if (!ready && restartCount > 0) return `container ${name} has restarted`;
  }
  return undefined;
}

/** True if an image cannot be pulled, or a container cannot be created. */
export const isRefusedByKubelet = (pod: Pod) =>
  containerStatusesOf(pod).some(({ state }) =>
    /Image|^CreateContainer/.test(state?.waiting?.reason ?? ''),
  );

/** True for a pod that cannot start or has crashed, as opposed to one that runs and is unready. */
export function cannotRun(pod: Pod): boolean {
  return (
    isTerminal(pod) || (problemOf(pod) !== undefined && runningSteadilyFromMs(pod) === Infinity)
  );
}

/**
 * The time at which all of the pod's containers will have run for STEADY_MS. It is infinite while
 * any of them is not running.
 */
export function runningSteadilyFromMs({ status }: Pod): number {
  if (status?.phase !== 'Running') return Infinity;
  const starts = (status.containerStatuses ?? []).map(
    ({ state }) => parseTime(state?.running?.startedAt) ?? Infinity,
  );
  return Math.max(...starts) + STEADY_MS;
}

export const hasRestarted = ({ status }: Pod) =>
  status?.containerStatuses?.some(({ restartCount }) => restartCount > 0) === true;

/**
 * True if the pod has restarted and has not run steadily since. Without a readiness probe, a
 * crash-looping container is briefly ready after each restart.
 */
export const isFlapping = (pod: Pod, nowMs: number) =>
  hasRestarted(pod) && runningSteadilyFromMs(pod) > nowMs;

/** True once any container has run. Even an init container may have registered the member. */
export function hasStarted(pod: Pod): boolean {
  return (
    pod.status?.phase === 'Running' ||
    containerStatusesOf(pod).some(
      ({ state, restartCount }) =>
        restartCount > 0 || (state?.running ?? state?.terminated)?.startedAt,
    )
  );
}

/**
 * When a pod that is not ready counts as broken. The time before its scheduling does not count,
 * and neither does the pull of an image once the container runs.
 */
export function brokenFromMs(pod: Pod, nowMs: number): number {
  const { metadata, spec, status } = pod;
  const ready = findCondition(status?.conditions, 'Ready');
  const sinceMs = parseTime(ready?.lastTransitionTime ?? metadata.creationTimestamp);
  if (sinceMs === undefined || isFutureTime(sinceMs, nowMs)) return 0;
  const scheduled = spec?.nodeName ? findCondition(status?.conditions, 'PodScheduled') : undefined;
  const starts = containerStatusesOf(pod).map(({ state, restartCount }) =>
    restartCount === 0 ? state?.running?.startedAt : undefined,
  );
  const laterMs = [scheduled?.lastTransitionTime, ...starts]
    .flatMap((time) => parseTime(time) ?? [])
    .filter((atMs) => !isFutureTime(atMs, nowMs));
  return Math.max(sinceMs, ...laterMs) + BROKEN_MS;
}

/** The time from which a running pod shows that Pending ones are not merely a little late. */
export const pastPendingFromMs = (pod: Pod) => runningSteadilyFromMs(pod) + BROKEN_MS;

export const isBroken = (pod: Pod, nowMs: number) =>
  !isRunningReady(pod) && (cannotRun(pod) || brokenFromMs(pod, nowMs) <= nowMs);

/**
 * The time from which a pod counts as stranded, because it has waited too long to be scheduled or
 * for its node to confirm its termination.
 */
export function strandedFromMs(pod: Pod, nowMs: number): number {
  const endMs = parseTime(pod.metadata.deletionTimestamp);
  if (endMs !== undefined) return endMs + BROKEN_MS;
  return isPending(pod) && !pod.spec?.nodeName ? brokenFromMs(pod, nowMs) : Infinity;
}

/** When one of the pods next becomes steady, broken or stranded, which no event announces. */
export function nextHealthChangeMs(pods: readonly Pod[], nowMs: number): number | undefined {
  const nextMs = pods
    .filter((pod) => !isRunningReady(pod) || hasRestarted(pod))
    .flatMap((pod) => [
      runningSteadilyFromMs(pod),
      pastPendingFromMs(pod),
      brokenFromMs(pod, nowMs),
      strandedFromMs(pod, nowMs),
    ])
    .reduce((first, atMs) => (atMs > nowMs ? Math.min(first, atMs) : first), Infinity);
  return nextMs === Infinity ? undefined : nextMs;
}
