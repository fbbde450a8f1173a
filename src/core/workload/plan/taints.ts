// Finds the taints of a node that a pod does not tolerate.
import { tolerates } from '../../api/core/node/taint.ts';
import type { Node, Pod, Taint } from '../../api/generated/types.ts';

/** The first taint that forbids the pod to be placed on the node. */
export function forbiddingTaint(pod: Pod, node: Node): Taint | undefined {
  return untoleratedTaints(pod, node, ['NoSchedule', 'NoExecute'])[0];
}

/** Counts the PreferNoSchedule taints that the pod does not tolerate. */
export function avoidedTaints(pod: Pod, node: Node): number {
  return untoleratedTaints(pod, node, ['PreferNoSchedule']).length;
}

/** Taints with one of the effects that the pod does not tolerate. */
export function untoleratedTaints(pod: Pod, node: Node, effects: readonly string[]): Taint[] {
  const tolerations = pod.spec?.tolerations ?? [];
  return (node.spec?.taints ?? []).filter(
    (taint) =>
      effects.includes(taint.effect) && !tolerations.some((entry) => tolerates(entry, taint)),
  );
}
