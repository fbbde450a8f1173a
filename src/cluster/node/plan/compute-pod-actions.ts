// Decides what has to be done about one pod now (upstream: computePodActions). Pure: the pod worker
// carries the actions out and asks again whenever something has changed.
import type { Container } from '../../../core/api/generated/types.ts';
import { ActionList } from './action-list.ts';
import { planInit } from './plan-init.ts';
import { planRunningContainer } from './plan-running.ts';
import { planTermination } from './plan-termination.ts';
import { earliest, NO_ACTIONS, type PodActions } from './pod-actions.ts';
import {
  monotonicTimeOf,
  newestContainer,
  type ContainerView,
  type PodSnapshot,
  type SandboxView,
} from './pod-snapshot.ts';
import {
  shouldRestart,
  supersededRunningContainers,
  withSupersededAttempts,
} from './restart-rules.ts';
import { deadlineOf } from './update-pod-admission.ts';

/** True for a pod that must not run (any more), whatever its containers do. */
function mustEnd({ pod, gone, verdict }: PodSnapshot): boolean {
  const phase = pod.status?.phase;
  return (
    gone ||
    verdict !== undefined ||
    pod.metadata.deletionTimestamp !== undefined ||
    phase === 'Failed' ||
    phase === 'Succeeded'
  );
}

/** True if the container's last attempt means that it is never started again. */
function isFinished(snapshot: PodSnapshot, container: Container): boolean {
  const last = newestContainer(snapshot, container.name);
  if (last?.state !== 'exited' || last.isSuperseded) return false;
  return !shouldRestart(snapshot.pod.spec, container, last.exitCode);
}

/** Plans a pod that has no working sandbox. One is created if any container still has to run. */
function planSandbox(snapshot: PodSnapshot): PodActions {
  const spec = snapshot.pod.spec;
  const lost = snapshot.containers.filter(({ state }) => state !== 'exited');
  if (lost.length > 0) {
    const actions = new ActionList(snapshot);
    for (const container of lost)
      actions.stop(container, 'Pod sandbox changed, it will be killed and re-created.', 0);
    return actions.actions();
  }
  const started = snapshot.containers.length > 0;
  const hasOwnPolicy = spec?.containers.some(({ restartPolicy }) => restartPolicy !== undefined);
  if (started && spec?.restartPolicy === 'Never' && !hasOwnPolicy) return planTermination(snapshot);
  const left = (spec?.containers ?? []).filter((container) => !isFinished(snapshot, container));
  return left.length === 0 ? planTermination(snapshot) : { ...NO_ACTIONS, createSandbox: true };
}

/** Plans the regular containers. Returns false if none runs or will run again. */
function planContainers(actions: ActionList, snapshot: PodSnapshot, sandbox: SandboxView): boolean {
  let alive = false;
  for (const container of snapshot.pod.spec?.containers ?? []) {
    const latest = newestContainer(snapshot, container.name, sandbox.id);
    if (latest !== undefined && latest.state !== 'exited') {
      alive = true;
      if (latest.state === 'running') {
        planRunningContainer(actions, { snapshot, container, running: latest });
        // A running postStart hook delays the start of the later containers.
        if (snapshot.hooking.has(latest.id)) break;
      } else if (latest.state === 'unknown') {
        actions.stop(latest, `Container ${latest.name} is in unknown state`, 0);
      }
    } else if (!isFinished(snapshot, container)) {
      alive = true;
      actions.start(container);
    }
  }
  return alive;
}

/** The next actions for the pod; see PodActions. Throws nothing, changes nothing. */
export function computePodActions(seen: PodSnapshot): PodActions {
  const snapshot = withSupersededAttempts(seen);
  if (mustEnd(snapshot)) return planTermination(snapshot);
  const sandbox = snapshot.sandboxes.find(({ ready }) => ready);
  const actions = sandbox === undefined ? planSandbox(snapshot) : planPod(snapshot, sandbox);
  if (actions.ending) return actions;
  const deadlineMs = deadlineOf(snapshot.pod);
  const leftMs = deadlineMs === undefined ? undefined : deadlineMs - snapshot.nowMs;
  const overMs = leftMs === undefined ? undefined : monotonicTimeOf(snapshot) + leftMs;
  const wakeAtMs = earliest(actions.wakeAtMs, overMs);
  return withGarbage(withVolumes({ ...actions, wakeAtMs }, snapshot), snapshot);
}

function planPod(snapshot: PodSnapshot, sandbox: SandboxView): PodActions {
  const actions = new ActionList(snapshot);
  const superseded = supersededRunningContainers(snapshot);
  for (const view of superseded) actions.stop(view, 'All containers of the pod are restarted', 0);
  if (superseded.length > 0) return actions.actions();
  const progress = planInit(actions, snapshot, sandbox.id);
  if (progress === 'failed') return planTermination(snapshot);
  for (const container of snapshot.pod.spec?.ephemeralContainers ?? []) {
    if (newestContainer(snapshot, container.name) === undefined) actions.start(container);
  }
  if (progress === 'busy') return actions.actions();
  return planContainers(actions, snapshot, sandbox) ? actions.actions() : planTermination(snapshot);
}

/**
 * The number of exited attempts that are kept per container, for `lastState` and `logs --previous`.
 */
const ENDED_CONTAINERS_KEPT = 2;

/** Volumes are mounted before anything starts, and later refreshed from their sources. */
function withVolumes(actions: PodActions, snapshot: PodSnapshot): PodActions {
  const { volumes } = snapshot;
  if (volumes === undefined) return actions;
  // Refresh the volumes before a later start, so that the container sees current contents.
  const startsLater = volumes.mounted && actions.start.length > 0 && snapshot.containers.length > 0;
  const isDue = volumes.isStale || startsLater || monotonicTimeOf(snapshot) >= volumes.nextMs;
  // Mounted volumes are refreshed by their own timer.
  const isAwaited = !isDue && !volumes.mounted;
  const wakeAtMs = earliest(actions.wakeAtMs, isAwaited ? volumes.nextMs : undefined);
  const next = { ...actions, mountVolumes: isDue, wakeAtMs };
  return volumes.mounted ? next : { ...next, createSandbox: false, pull: [], start: [] };
}

/** Adds the removal of exited containers and sandboxes that are no longer needed. */
function withGarbage(actions: PodActions, snapshot: PodSnapshot): PodActions {
  const { containers, sandboxes } = snapshot;
  const isOld = ({ name, attempt, state }: ContainerView) => {
    const later = containers.filter((other) => other.name === name && other.attempt > attempt);
    return state === 'exited' && later.length >= ENDED_CONTAINERS_KEPT;
  };
  const left = sandboxes.filter(
    ({ id, ready }) => !ready && !containers.some(({ sandboxId }) => sandboxId === id),
  );
  return {
    ...actions,
    removeContainers: containers.filter(isOld).map(({ id }) => id),
    removeSandboxes: left.map(({ id }) => id),
  };
}
