// One step of a rolling update of daemons.
import type { Pod } from '../../../../core/api/generated/types.ts';
import {
  newAndOldPodOf,
  isDaemonAvailable,
  resolveMaxSurge,
  resolveMaxUnavailable,
  type DaemonView,
  type DaemonNode,
} from './daemon-view.ts';

export interface UpdateStep {
  readonly create: readonly string[];
  readonly remove: readonly Pod[];
}

export function planUpdate(view: DaemonView): UpdateStep {
  return resolveMaxSurge(view) > 0 ? replaceBeside(view) : replaceInPlace(view);
}

const hasPart = ({ runs, pods }: DaemonNode) => runs || pods.length > 0;

/** Without a surge, the old pod is deleted first. Unavailable old pods are always deleted. */
function replaceInPlace(view: DaemonView): UpdateStep {
  let unavailable = 0;
  const idle: Pod[] = [];
  const serving: Pod[] = [];
  for (const place of view.places.filter(hasPart)) {
    const pair = newAndOldPodOf(place, view);
    const pod = pair && (pair.newPod && pair.oldPod ? undefined : (pair.newPod ?? pair.oldPod));
    const isServing = pod !== undefined && isDaemonAvailable(pod, view);
    if (!isServing) unavailable++;
    if (pod === undefined || pod !== pair?.oldPod) continue;
    (isServing ? serving : idle).push(pod);
  }
  const allowed = Math.max(resolveMaxUnavailable(view) - unavailable, 0);
  return { create: [], remove: [...idle, ...serving.slice(0, allowed)] };
}

/**
 * With a surge, the new pod is created first, and the old pod is deleted once the new pod is
 * available.
 */
function replaceBeside(view: DaemonView): UpdateStep {
  let surge = 0;
  let available = 0;
  const remove: Pod[] = [];
  const leaving: Pod[] = [];
  const urgent: string[] = [];
  const candidates: string[] = [];
  for (const place of view.places.filter(hasPart)) {
    const pair = newAndOldPodOf(place, view);
    if (!pair) {
      surge++;
      continue;
    }
    const { newPod, oldPod } = pair;
    const first = oldPod ?? newPod;
    const isServing = first !== undefined && isDaemonAvailable(first, view);
    if (isServing) available++;
    if (!oldPod) continue;
    if (newPod) {
      if (isDaemonAvailable(newPod, view)) remove.push(oldPod);
      else surge++;
    } else if (!place.runs) (isServing ? leaving : remove).push(oldPod);
    else (isServing ? candidates : urgent).push(place.node);
  }
  const spare = Math.max(available - view.desired, 0);
  const allowed = Math.max(resolveMaxSurge(view) - surge, 0);
  return {
    create: [...urgent, ...candidates.slice(0, allowed)],
    remove: [...remove, ...leaving.slice(0, spare)],
  };
}
