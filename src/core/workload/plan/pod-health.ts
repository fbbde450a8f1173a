// Judges a pod's health from more than its readiness. A database pod is also unready when it lacks
// a quorum, so readiness alone does not show whether the pod's template is at fault.
import type { Container, Pod } from '../../api/generated/types.ts';
import { findCondition } from '../../api/meta/conditions.ts';
import { isTerminating } from '../../api/meta/object.ts';
import { isFutureTime, parseTime } from '../../base/pure/time.ts';
import { isPending, isRunningReady, isTerminal } from './pod-state.ts';
import { containerStatusesOf } from './working-pods.ts';

/** A pod that has been unready for this long is taken for broken. Until then it may be starting. */
const BROKEN_MS = 30_000;

/** Containers that have run for this long did not crash on their start. */
const STEADY_MS = 10_000;

/** After this long without a crash, the kubelet forgets its back-off. */
const RECOVERED_MS = 600_000;

type PodState =
  | 'ready'
  /** It is ready, but was restarted less than 10 s ago. */
  | 'flapping'
  /** A container has crashed, and does not run. */
  | 'crashed'
  /** It has not crashed, but lacks a node, an image or its configuration, or has ended. */
  | 'refused'
  /** It is not ready, and was restarted less than 10 s ago. */
  | 'restarting'
  /** It keeps running without being ready, and has crashed in the last 10 minutes. */
  | 'relapsed'
  /** It is within its startupProbe, and may be converting its data. */
  | 'starting'
  /** Anything else. It may lack only its peers. */
  | 'unready';

function stateOf(pod: Pod, nowMs: number): PodState {
  if (isRunningReady(pod)) return isFlapping(pod, nowMs) ? 'flapping' : 'ready';
  const hasCrashed = containerStatusesOf(pod).some(
    ({ restartCount, state }) => restartCount > 0 || !!state?.terminated?.exitCode,
  );
  if (cannotRun(pod)) return hasCrashed ? 'crashed' : 'refused';
  if (isFlapping(pod, nowMs)) return 'restarting';
  if (hasCrashed && runningSteadilyFromMs(pod) + RECOVERED_MS > nowMs) return 'relapsed';
  return pod.status?.phase === 'Running' && isStarting(pod) ? 'starting' : 'unready';
}

/** `overdue`: once the pod has been unready for 30 s. */
type When = 'never' | 'overdue' | 'now';

interface Health {
  /** It counts for a quorum. */
  readonly works: boolean;
  /** If it has the update revision, the rollout takes no ready member down. */
  readonly holdsRollout: boolean;
  /** Its program is seen to fail, so the tools suspect its template or its data. */
  readonly crashes: boolean;
  /** The set no longer expects it to become ready by itself. */
  readonly broken: When;
  /** It may count against its revision. */
  readonly failsToStart: When;
}

// prettier-ignore
const HEALTH: Record<PodState, Health> = {
  ready:      { works: true,  holdsRollout: false, crashes: false, broken: 'never',   failsToStart: 'never' },
  flapping:   { works: false, holdsRollout: true,  crashes: true,  broken: 'never',   failsToStart: 'never' },
  crashed:    { works: false, holdsRollout: true,  crashes: true,  broken: 'now',     failsToStart: 'now' },
  refused:    { works: false, holdsRollout: true,  crashes: false, broken: 'now',     failsToStart: 'now' },
  restarting: { works: false, holdsRollout: true,  crashes: true,  broken: 'overdue', failsToStart: 'overdue' },
  relapsed:   { works: false, holdsRollout: false, crashes: true,  broken: 'overdue', failsToStart: 'overdue' },
  starting:   { works: false, holdsRollout: false, crashes: false, broken: 'overdue', failsToStart: 'never' },
  unready:    { works: false, holdsRollout: false, crashes: false, broken: 'overdue', failsToStart: 'overdue' },
};

export const healthOf = (pod: Pod, nowMs: number): Health => HEALTH[stateOf(pod, nowMs)];

const isDue = (when: When, pod: Pod, nowMs: number) =>
  when === 'now' || (when === 'overdue' && brokenFromMs(pod, nowMs) <= nowMs);

export const isBroken = (pod: Pod, nowMs: number) => isDue(healthOf(pod, nowMs).broken, pod, nowMs);

export const failsToStart = (pod: Pod, nowMs: number) =>
  isDue(healthOf(pod, nowMs).failsToStart, pod, nowMs);

export const isSteadilyReady = (pod: Pod, nowMs: number) =>
  !isTerminating(pod) && healthOf(pod, nowMs).works;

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

/** True while a container's first run is an init container's work, or within its startupProbe. */
export function isStarting({ spec, status }: Pod): boolean {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  if (statuses.some(({ restartCount }) => restartCount > 0)) return false;
  return statuses.some(({ name, state, started }) => {
    const container = containers.find((candidate) => candidate.name === name);
    if (!container || !state?.running) return false;
    const runsToItsEnd = spec?.initContainers?.includes(container) && !container.restartPolicy;
    return runsToItsEnd || (container.startupProbe !== undefined && started !== true);
  });
}

/** True if the pod has a startupProbe, and keeps running after it. */
export function hasPassedStartup({ spec, status }: Pod): boolean {
  const probed = (spec?.containers ?? []).filter(({ startupProbe }) => startupProbe);
  const hasStarted = ({ name }: Container) =>
    status?.containerStatuses?.some(
      (containerStatus) => containerStatus.name === name && containerStatus.started === true,
    );
  return probed.length > 0 && probed.every(hasStarted);
}

/** The node controller marks such a pod as not ready, and leaves its containers as they were. */
export function isOnLostNode(pod: Pod): boolean {
  const { conditions } = pod.status ?? {};
  const has = (type: string) =>
    conditions?.some((condition) => condition.type === type && condition.status === 'True');
  return (
    !isRunningReady(pod) && has('ContainersReady') === true && !pod.spec?.readinessGates?.length
  );
}

export const waitsForNode = (pod: Pod) => isPending(pod) && !pod.spec?.nodeName;

/** True if the pod is Pending, and none of its containers reports an error. */
export const isOnlyPending = (pod: Pod) => waitsForNode(pod) || (isPending(pod) && !cannotRun(pod));
