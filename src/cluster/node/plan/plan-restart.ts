// Decides whether and when to start or restart a container that is not running.
import type { Container, Pod } from '../../../core/api/generated/types.ts';
import { goDurationText } from '../../../core/api/meta/go-duration.ts';
import type { ContainerStart, ContainerWait } from './pod-actions.ts';
import { monotonicTimeOf, newestContainer, podLogName, type PodSnapshot } from './pod-snapshot.ts';
import { decideRestart } from './restart-backoff.ts';

/** The message of a container that waits in CrashLoopBackOff. */
function backOffMessage(pod: Pod, name: string, delayMs: number): string {
  const delay = goDurationText(delayMs);
  return `back-off ${delay} restarting failed container=${name} pod=${podLogName(pod)}`;
}

export type StartDecision =
  | { readonly kind: 'start'; readonly start: ContainerStart }
  | { readonly kind: 'wait'; readonly wait: ContainerWait }
  /** The last start failed, and is retried at `untilMs`. */
  | { readonly kind: 'later'; readonly untilMs: number };

/** Attempts that the pod status records but the runtime has lost. */
function lostAttempts(pod: Pod, name: string): number {
  const { containerStatuses, initContainerStatuses } = pod.status ?? {};
  const status = [...(initContainerStatuses ?? []), ...(containerStatuses ?? [])].find(
    (item) => item.name === name,
  );
  return status?.containerID === undefined ? 0 : status.restartCount + 1;
}

/** Decides to start `container` now or after a backoff. */
export function decideStart(snapshot: PodSnapshot, container: Container): StartDecision {
  const nowMs = monotonicTimeOf(snapshot);
  const failure = snapshot.startFailures.get(container.name);
  if (failure !== undefined && nowMs < failure.retryAtMs) {
    const { later, retryAtMs } = failure;
    const untilMs = later && nowMs < later.fromMs ? later.fromMs : retryAtMs;
    return { kind: 'later', untilMs };
  }
  const last = newestContainer(snapshot, container.name);
  if (last === undefined) {
    const attempt = lostAttempts(snapshot.pod, container.name);
    return { kind: 'start', start: { container, attempt, backoff: undefined } };
  }
  const attempt = last.attempt + 1;
  const backoff = snapshot.backoffs.get(container.name);
  const finishedAtMs = last.endedMs ?? last.finishedAtMs ?? nowMs;
  const gate = decideRestart(backoff, { finishedAtMs, nowMs }, snapshot.maxRestartDelayMs);
  if (gate.open) return { kind: 'start', start: { container, attempt, backoff: gate.next } };
  const message = backOffMessage(snapshot.pod, container.name, gate.delayMs);
  const wait = { container, containerId: last.id, message, untilMs: gate.untilMs };
  return { kind: 'wait', wait };
}
