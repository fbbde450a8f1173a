// The whole status of a pod as its node reports it (upstream: generateAPIPodStatus).
import type { PodStatus } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import { containerStatuses, type StatusInput } from './container-statuses.ts';
import { podConditions } from './pod-conditions.ts';
import { podPhase, type PodPhase } from './pod-phase.ts';
import { newestContainer, type PodSnapshot } from './pod-snapshot.ts';
import { resizeActionFor } from './resize.ts';
import { supersededRunningContainers, withSupersededAttempts } from './restart-rules.ts';
import { EVICTED } from './storage-limits.ts';

export type { StatusInput } from './container-statuses.ts';

function phaseOf(
  input: StatusInput,
  parts: Pick<PodStatus, 'containerStatuses' | 'initContainerStatuses'>,
): PodPhase {
  const { snapshot, previous, ended } = input;
  if (previous.phase === 'Failed' || previous.phase === 'Succeeded') return previous.phase;
  if (snapshot.verdict !== undefined) return 'Failed';
  return podPhase({
    spec: snapshot.pod.spec ?? { containers: [] },
    initStatuses: parts.initContainerStatuses ?? [],
    statuses: parts.containerStatuses ?? [],
    ended,
  });
}

function verdictOf(
  { verdict }: PodSnapshot,
  previous: PodStatus,
): Pick<PodStatus, 'reason' | 'message'> {
  const { reason, message } = verdict ?? previous;
  return {
    ...(reason === undefined ? {} : { reason }),
    ...(message === undefined ? {} : { message }),
  };
}

/**
 * The addresses for the pod's status, from its newest ready sandbox. A pod that has ended keeps its
 * last reported IP.
 */
function addresses({ snapshot, previous, hostIP }: StatusInput): PodStatus {
  const sandbox = snapshot.sandboxes.find((item) => item.ready && item.ip !== '');
  const hostNetwork = snapshot.pod.spec?.hostNetwork === true;
  const podIP = hostNetwork ? hostIP : (sandbox?.ip ?? previous.podIP);
  return {
    hostIP,
    hostIPs: [{ ip: hostIP }],
    ...(podIP === undefined ? {} : { podIP, podIPs: [{ ip: podIP }] }),
  };
}

function isResizing(snapshot: PodSnapshot): boolean {
  const { initContainers = [], containers = [] } = snapshot.pod.spec ?? {};
  return [...initContainers, ...containers].some((container) => {
    const newest = newestContainer(snapshot, container.name);
    return newest?.state === 'running' && resizeActionFor(container, newest) !== undefined;
  });
}

/** A failure counts only while the pod still asks for the resources that caused it. */
function resizeErrorOf(snapshot: PodSnapshot): string | undefined {
  const { initContainers = [], containers = [] } = snapshot.pod.spec ?? {};
  const messages = [...initContainers, ...containers].flatMap(({ name, resources }) => {
    const failure = newestContainer(snapshot, name)?.resizeFailure;
    return failure && jsonEqual(failure.container.resources, resources) ? failure.message : [];
  });
  return messages.join('; ') || undefined;
}

/** The new status; fields that others own (`qosClass`, foreign conditions …) are kept. */
export function podStatus(seen: StatusInput): PodStatus {
  const input = { ...seen, snapshot: withSupersededAttempts(seen.snapshot) };
  const { snapshot, previous } = input;
  const { pod, nowMs } = snapshot;
  const init = containerStatuses(input, 'init');
  const ephemeral = containerStatuses(input, 'ephemeral');
  const parts = {
    containerStatuses: containerStatuses(input, 'main'),
    ...(init.length === 0 ? {} : { initContainerStatuses: init }),
    ...(ephemeral.length === 0 ? {} : { ephemeralContainerStatuses: ephemeral }),
  };
  const phase = phaseOf(input, parts);
  const wasRefused = previous.phase === 'Failed' && previous.containerStatuses === undefined;
  if (snapshot.sandboxes.length === 0 && (snapshot.verdict !== undefined || wasRefused)) {
    // A rejected pod has no container statuses, also after the node has restarted.
    const startTime = previous.startTime ?? formatTime(nowMs);
    return { ...previous, ...verdictOf(snapshot, previous), phase, startTime };
  }
  const { generation } = pod.metadata;
  const conditions = podConditions({
    spec: pod.spec ?? { containers: [] },
    phase,
    initStatuses: init,
    statuses: parts.containerStatuses,
    sandboxReady: snapshot.sandboxes.some((item) => item.ready && item.ip !== ''),
    previous,
    generation,
    resizePending: snapshot.resizePending,
    resizing: isResizing(snapshot),
    resizeError: resizeErrorOf(snapshot),
    restartsAll: supersededRunningContainers(snapshot).length > 0,
    eviction: snapshot.verdict?.reason === EVICTED ? snapshot.verdict.message : undefined,
    nowMs,
  });
  return {
    ...previous,
    ...parts,
    ...addresses(input),
    ...verdictOf(snapshot, previous),
    phase,
    conditions,
    startTime: previous.startTime ?? formatTime(nowMs),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
  };
}
