// Why a Helm hook does not start. Such a hook has no log, and helm only says that it timed out.
import type { Event, Pod } from '../../../core/api/generated/types.ts';
import { hookEventsOf } from '../../../core/api/helm-hooks.ts';
import { controllerOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { isUp } from '../../../core/workload/plan/working-pods.ts';
import { podWaits, volumeHolderOf } from './application-state.ts';

export const isHook = (pod: Pod): boolean =>
  controllerOf(pod)?.kind === 'Job' || hookEventsOf(pod).length > 0;

export const isPendingHook = (pod: Pod): boolean => isHook(pod) && pod.status?.phase === 'Pending';

export const hookName = (pod: Pod): string => controllerOf(pod)?.name ?? nameOf(pod);

/** Describes what a pending installation may be waiting for. */
export function installationWaits(pods: readonly Pod[]): string {
  const hooks = pods.filter((pod) => isHook(pod) && isUp(pod));
  const running = hooks.map((pod) => `the hook ${hookName(pod)} is still running`);
  return [...running, ...podWaits(pods)].join('; ') || 'the installation has not returned';
}

const warningsOf = (pod: Pod, events: readonly Event[]) =>
  events
    .filter(({ type, involvedObject }) => type === 'Warning' && involvedObject?.uid === uidOf(pod))
    .map(({ message = '' }) => message);

export function pendingHookWarnings(pods: readonly Pod[], events: readonly Event[]): string[] {
  const lines = pods
    .filter(isPendingHook)
    .flatMap((pod) =>
      warningsOf(pod, events).map((warning) => `${hookName(pod)} has not started: ${warning}`),
    );
  return [...new Set(lines)];
}

/** Describes a hook that can never start, because a ready pod on another node has its volume. */
export function blockedHook(pods: readonly Pod[], events: readonly Event[]): string | undefined {
  for (const pod of pods.filter(isPendingHook)) {
    const holder = volumeHolderOf(pod, pods);
    if (!holder || !warningsOf(pod, events).some((warning) => warning.includes('Multi-Attach')))
      continue;
    return `the hook ${hookName(pod)} on node ${pod.spec?.nodeName} waits for a ReadWriteOnce volume that pod ${nameOf(holder)} uses on node ${holder.spec?.nodeName}. Give the hook a pod affinity to that pod.`;
  }
  return undefined;
}
