// What to do about a container that runs: leave it, resize it, or stop it because a probe failed or
// its definition changed.
import type { Container } from '../../../core/api/generated/types.ts';
import type { ActionList } from './action-list.ts';
import type { ContainerView, PodSnapshot } from './pod-snapshot.ts';
import { resizeActionFor } from './resize.ts';

/**
 * Returns the reason and the grace period if a running container has to be stopped, and otherwise
 * undefined.
 */
function fault(
  snapshot: PodSnapshot,
  container: Container,
  running: ContainerView,
): { message: string; graceSeconds: number | undefined; always: boolean } | undefined {
  const { name, image, livenessProbe, startupProbe } = container;
  const probes = snapshot.probes.get(running.id);
  if (running.image !== undefined && image !== undefined && running.image !== image) {
    const message = `Container ${name} definition changed`;
    return { message, graceSeconds: undefined, always: true };
  }
  if (resizeActionFor(container, running) === 'restart') {
    const message = `Container ${name} resize requires restart`;
    return { message, graceSeconds: undefined, always: true };
  }
  if (probes?.liveness === false) {
    const graceSeconds = livenessProbe?.terminationGracePeriodSeconds;
    return { message: `Container ${name} failed liveness probe`, graceSeconds, always: false };
  }
  if (probes?.startup === false) {
    const graceSeconds = startupProbe?.terminationGracePeriodSeconds;
    return { message: `Container ${name} failed startup probe`, graceSeconds, always: false };
  }
  return undefined;
}

/**
 * Plans a running container. Returns true if it must be stopped, after which it is restarted. A
 * healthy container is resized if its resources have changed.
 */
export function planRunningContainer(
  actions: ActionList,
  {
    snapshot,
    container,
    running,
  }: {
    snapshot: PodSnapshot;
    container: Container;
    running: ContainerView;
  },
): boolean {
  const found = fault(snapshot, container, running);
  if (found === undefined) {
    if (resizeActionFor(container, running) === 'update') actions.resize(container, running);
    return false;
  }
  const policy = container.restartPolicy ?? snapshot.pod.spec?.restartPolicy;
  const restart = found.always || policy !== 'Never';
  const message = restart ? `${found.message}, will be restarted` : found.message;
  actions.stop(running, message, found.graceSeconds);
  return true;
}
