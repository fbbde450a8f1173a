// Tells whether a rollout without progress is the fault of its revision. Only then may
// `onFailure: Undo` move members backwards, because they may have converted their data (OS-305).
import type { Container, Pod } from '../../../../core/api/generated/types.ts';
import { isRunningReady } from '../../../../core/workload/plan/pod-state.ts';
import { internedNameOf } from '../cache/pod-facts.ts';
import { RESIZING_ANNOTATION } from '../identity.ts';
import type { Member } from '../member.ts';
import type { Snapshot } from '../snapshot.ts';
import { historyOf } from './history.ts';
import { isBroken } from './pod-health.ts';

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

/** A pod that is broken, unless it may still be converting its data within its startupProbe. */
export const failsToStart = (pod: Pod, nowMs: number) =>
  isBroken(pod, nowMs) && !(pod.status?.phase === 'Running' && isStarting(pod));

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

/** The node controller marks such a pod as not ready, and leaves its containers as they were. */
export function isOnLostNode(pod: Pod): boolean {
  const { conditions } = pod.status ?? {};
  const has = (type: string) =>
    conditions?.some((condition) => condition.type === type && condition.status === 'True');
  return (
    !isRunningReady(pod) && has('ContainersReady') === true && !pod.spec?.readinessGates?.length
  );
}
