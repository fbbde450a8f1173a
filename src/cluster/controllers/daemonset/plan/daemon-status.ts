// Computes the status of a DaemonSet.
import type { DaemonSet, DaemonSetStatus } from '../../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { availableInMs, isReady } from '../../../../core/workload/plan/pod-state.ts';
import { isUpdated } from './daemon-pod.ts';
import { isDaemonAvailable, type DaemonView } from './daemon-view.ts';

export function daemonStatus(view: DaemonView): DaemonSetStatus {
  const { set, places, desired } = view;
  const first = places.flatMap(({ runs, pods }) => (runs ? pods.slice(0, 1) : []));
  const available = first.filter((pod) => isDaemonAvailable(pod, view)).length;
  const { collisionCount } = set.status ?? {};
  return {
    desiredNumberScheduled: desired,
    currentNumberScheduled: first.length,
    numberMisscheduled: places.filter(({ runs, pods }) => !runs && pods.length > 0).length,
    numberReady: first.filter(isReady).length,
    updatedNumberScheduled: first.filter((pod) => isUpdated(pod, view)).length,
    numberAvailable: available,
    numberUnavailable: desired - available,
    observedGeneration: set.metadata.generation,
    ...(collisionCount === undefined ? {} : { collisionCount }),
  };
}

/**
 * True if the status has changed. Missing counts are treated as zero, because the API omits some
 * zeros.
 */
export function statusDiffers({ status }: DaemonSet, next: DaemonSetStatus): boolean {
  const none = { updatedNumberScheduled: 0, numberAvailable: 0, numberUnavailable: 0 };
  return !jsonEqual({ ...none, ...status }, next);
}

/**
 * Milliseconds until the next ready pod becomes available; undefined if no pod is waiting for
 * minReadySeconds.
 */
export function nextAvailabilityMs({ set, pods, nowMs }: DaemonView): number | undefined {
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const waits = pods.flatMap((pod) => availableInMs(pod, { minReadySeconds, nowMs }) ?? []);
  return waits.length === 0 ? undefined : Math.min(...waits);
}
