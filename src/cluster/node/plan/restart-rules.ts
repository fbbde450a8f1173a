// Decides from restart policies and restart rules what follows a container's exit.
import type { Container, PodSpec } from '../../../core/api/generated/types.ts';
import {
  isSidecar,
  newestContainer,
  type ContainerView,
  type PodSnapshot,
} from './pod-snapshot.ts';

const RESTART_ALL = 'RestartAllContainers';
/** The waiting reason of a container that was stopped by a RestartAllContainers rule. */
export const RESTARTING_ALL = 'RestartingAllContainers';

/** The action of the first rule that matches. */
function ruleAction({ restartPolicyRules = [] }: Container, exitCode: number | undefined) {
  return restartPolicyRules.find(({ exitCodes }) => {
    const isListed = exitCode !== undefined && exitCodes?.values?.includes(exitCode) === true;
    return isListed === (exitCodes?.operator === 'In');
  })?.action;
}

/**
 * Whether an exited container is restarted. Restart rules take precedence over the container's
 * restart policy, which takes precedence over the pod's.
 */
export function shouldRestart(
  spec: PodSpec | undefined,
  container: Container,
  exitCode: number | undefined,
): boolean {
  if (ruleAction(container, exitCode) !== undefined) return true;
  const policy = container.restartPolicy ?? spec?.restartPolicy ?? 'Always';
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

/** The containers that have a rule to restart the whole pod. */
export const containersThatRestartAll = (spec: PodSpec | undefined): Container[] =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].filter(({ restartPolicyRules }) =>
    restartPolicyRules?.some(({ action }) => action === RESTART_ALL),
  );

/** When a container last exited with a code that restarts all containers. */
function lastRestartOfAll({ pod, containers }: PodSnapshot): number | undefined {
  const times = containersThatRestartAll(pod.spec).flatMap((container) =>
    containers
      .filter(({ name, state }) => name === container.name && state === 'exited')
      .filter(({ exitCode }) => ruleAction(container, exitCode) === RESTART_ALL)
      .flatMap(({ finishedAtMs }) => finishedAtMs ?? []),
  );
  return times.length > 0 ? Math.max(...times) : undefined;
}

const startOf = (view: ContainerView | undefined) =>
  view?.startedAtMs ?? view?.finishedAtMs ?? Infinity;

/** Marks the attempts that a restart of all containers replaces. */
export function withSupersededAttempts(snapshot: PodSnapshot): PodSnapshot {
  const restartMs = lastRestartOfAll(snapshot);
  if (restartMs === undefined) return snapshot;
  const { initContainers = [], containers: main = [] } = snapshot.pod.spec ?? {};
  // A container may have started after the exit that triggers the restart, but before the kubelet
  // noticed that exit. So if the pod has init containers, the start of the last one decides which
  // regular containers are superseded.
  const lastInit = initContainers.findLast((container) => !isSidecar(container));
  const initMs = lastInit && startOf(newestContainer(snapshot, lastInit.name));
  const mainLimitMs = initMs === undefined ? restartMs : initMs <= restartMs ? Infinity : initMs;
  const limits = new Map([
    ...initContainers.map(({ name }) => [name, restartMs] as const),
    ...main.map(({ name }) => [name, mainLimitMs] as const),
  ]);
  const containers = snapshot.containers.map((view) =>
    startOf(view) <= (limits.get(view.name) ?? -Infinity) ? { ...view, isSuperseded: true } : view,
  );
  return { ...snapshot, containers };
}

/** The containers that must stop before the pod starts again from its first init container. */
export const supersededRunningContainers = ({ containers }: PodSnapshot): ContainerView[] =>
  containers.filter(({ isSuperseded, state }) => isSuperseded && state !== 'exited');
