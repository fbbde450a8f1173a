// The phase of a pod from the states of its containers (upstream: getPhase).
import type { ContainerStatus, PodSpec } from '../../../core/api/generated/types.ts';
import { isSidecar } from './pod-snapshot.ts';
import { RESTARTING_ALL, shouldRestart } from './restart-rules.ts';

export type PodPhase = 'Pending' | 'Running' | 'Succeeded' | 'Failed';

export interface PhaseInput {
  readonly spec: PodSpec;
  readonly initStatuses: readonly ContainerStatus[];
  readonly statuses: readonly ContainerStatus[];
  /** True once nothing of the pod runs or will run again. */
  readonly ended: boolean;
}

interface Counts {
  waiting: number;
  running: number;
  stopped: number;
  succeeded: number;
}

function count(statuses: readonly ContainerStatus[]): Counts {
  const counts = { waiting: 0, running: 0, stopped: 0, succeeded: 0 };
  for (const { state, lastState } of statuses) {
    if (state?.running !== undefined) counts.running++;
    else if (state?.terminated !== undefined) {
      counts.stopped++;
      if (state.terminated.exitCode === 0) counts.succeeded++;
    } else if (lastState?.terminated !== undefined) counts.stopped++;
    else counts.waiting++;
  }
  return counts;
}

/** True if any regular container has ever run. */
export function hasRegularContainerStarted(statuses: readonly ContainerStatus[]): boolean {
  return statuses.some(
    ({ state, lastState }) =>
      state?.running !== undefined ||
      state?.terminated !== undefined ||
      lastState?.terminated !== undefined,
  );
}

/** True if the container's last attempt has ended, and the container will not be restarted. */
function isOver(spec: PodSpec, { name, state, lastState }: ContainerStatus): boolean {
  const all = [...(spec.initContainers ?? []), ...spec.containers];
  const container = all.find((candidate) => candidate.name === name) ?? { name };
  if (state?.terminated) return !shouldRestart(spec, container, state.terminated.exitCode);
  if (state?.waiting?.reason === RESTARTING_ALL) return false;
  const policy = container.restartPolicy ?? spec.restartPolicy;
  return policy === 'Never' && !shouldRestart(spec, container, lastState?.terminated?.exitCode);
}

type InitState = 'pending' | 'failed' | 'done';

function initState({ state, lastState }: ContainerStatus): InitState {
  const ended = state?.terminated ?? (state?.waiting ? lastState?.terminated : undefined);
  if (ended === undefined) return 'pending';
  return ended.exitCode === 0 ? 'done' : 'failed';
}

/**
 * Whether an init container or sidecar is still pending, or an init container has finally failed.
 */
function initialization({ spec, initStatuses, statuses, ended }: PhaseInput): {
  pending: boolean;
  failed: boolean;
} {
  let pending = false;
  let failed = false;
  for (const container of spec.initContainers ?? []) {
    const status = initStatuses.find(({ name }) => name === container.name);
    if (isSidecar(container)) {
      const down = status?.started !== true && status?.state?.terminated === undefined;
      if (down && !hasRegularContainerStarted(statuses)) pending = true;
    } else {
      const state = status === undefined ? 'pending' : initState(status);
      if (state === 'pending' && !hasRegularContainerStarted(statuses)) pending = true;
      if (state === 'failed' && status && (ended || isOver(spec, status))) failed = true;
    }
  }
  return { pending, failed };
}

/** Computes the pod's phase. The caller ensures that a pod in a terminal phase stays in it. */
export function podPhase(input: PhaseInput): PodPhase {
  const { spec, initStatuses, statuses, ended } = input;
  const { pending, failed } = initialization(input);
  if (failed) return 'Failed';
  const sidecars = initStatuses.filter(({ name }) =>
    (spec.initContainers ?? []).some((init) => init.name === name && isSidecar(init)),
  );
  const counts = count(statuses);
  const running = counts.running + count(sidecars).running;
  // As upstream, a pod that was deleted before it ever ran counts as Failed.
  if (ended && (pending || counts.waiting > 0)) return 'Failed';
  if (pending || counts.waiting > 0) return 'Pending';
  if (running > 0) return 'Running';
  if (!ended && !statuses.every((status) => isOver(spec, status))) return 'Running';
  return counts.stopped === counts.succeeded ? 'Succeeded' : 'Failed';
}
