// Marks pods that are terminated by a node shutdown, as upstream's graceful node shutdown does, so
// that their controllers can tell this from a failure of the pod.
import type { Pod, PodCondition } from '../../generated/types.ts';
import { findCondition, setCondition } from '../../meta/conditions.ts';
import { controllerOf, isTerminating } from '../../meta/object.ts';

/** Reason of a DisruptionTarget that a node has set. */
export const TERMINATION_BY_KUBELET = 'TerminationByKubelet';

/** The status of a pod that a node shutdown terminated. */
export const NODE_SHUTDOWN_POD_STATUS = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
};

/** True for a pod that was terminated, or was about to be, because its node shut down. */
export function isTerminatedByNodeShutdown({ status }: Pod): boolean {
  const condition = findCondition(status?.conditions, 'DisruptionTarget');
  const isMarked = condition?.status === 'True' && condition.reason === TERMINATION_BY_KUBELET;
  return isMarked && status?.phase !== 'Succeeded';
}

/**
 * The shutdown condition for a run-to-completion pod that a controller will replace. Undefined for
 * other pods, which restart in place with their node.
 */
function shutdownCondition(pod: Pod, now: string): PodCondition | undefined {
  const { spec, status, metadata } = pod;
  const isOver = status?.phase === 'Failed' || status?.phase === 'Succeeded';
  if (isOver || isTerminating(pod) || spec?.nodeName === undefined) return undefined;
  if (spec.restartPolicy === 'Always' || !controllerOf(pod)) return undefined;
  return {
    type: 'DisruptionTarget',
    status: 'True',
    reason: TERMINATION_BY_KUBELET,
    message: NODE_SHUTDOWN_POD_STATUS.message,
    lastTransitionTime: now,
    observedGeneration: metadata.generation,
  };
}

/** The pod with its shutdown condition; undefined if it needs none. */
export function withShutdownMark(pod: Pod, now: string): Pod | undefined {
  const condition = shutdownCondition(pod, now);
  if (!condition) return undefined;
  const conditions = [...setCondition(pod.status?.conditions, condition, now)];
  return { ...pod, status: { ...pod.status, conditions } };
}
