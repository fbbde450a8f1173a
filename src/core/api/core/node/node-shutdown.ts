// Pods that end because their node shuts down. They are marked as by upstream's graceful node
// shutdown, so that whoever has made them knows that they did not fail by themselves.
import type { Pod, PodCondition } from '../../generated/types.ts';
import { findCondition, setCondition } from '../../meta/conditions.ts';
import { controllerOf, isTerminating } from '../../meta/object.ts';

/** Reason of a DisruptionTarget that a node has set. */
export const BY_NODE = 'TerminationByKubelet';

/** What the status of such a pod says. */
export const SHUTDOWN = {
  reason: 'Terminated',
  message: 'Pod was terminated in response to imminent node shutdown.',
};

/** True for a pod that its node ended, or was about to end, when it shut down. */
export function isEndedByNode({ status }: Pod): boolean {
  const condition = findCondition(status?.conditions, 'DisruptionTarget');
  const isMarked = condition?.status === 'True' && condition.reason === BY_NODE;
  return isMarked && status?.phase !== 'Succeeded';
}

/**
 * The mark; undefined for pods that need none. Most start again in their place together with the
 * node. One that has work to finish is replaced, if a controller is there to do it.
 */
function shutdownCondition(pod: Pod, now: string): PodCondition | undefined {
  const { spec, status, metadata } = pod;
  const isOver = status?.phase === 'Failed' || status?.phase === 'Succeeded';
  if (isOver || isTerminating(pod) || spec?.nodeName === undefined) return undefined;
  if (spec.restartPolicy === 'Always' || !controllerOf(pod)) return undefined;
  return {
    type: 'DisruptionTarget',
    status: 'True',
    reason: BY_NODE,
    message: SHUTDOWN.message,
    lastTransitionTime: now,
    observedGeneration: metadata.generation,
  };
}

/** The pod with its mark; undefined for one that needs none. */
export function withShutdownMark(pod: Pod, now: string): Pod | undefined {
  const condition = shutdownCondition(pod, now);
  if (!condition) return undefined;
  const conditions = [...setCondition(pod.status?.conditions, condition, now)];
  return { ...pod, status: { ...pod.status, conditions } };
}
