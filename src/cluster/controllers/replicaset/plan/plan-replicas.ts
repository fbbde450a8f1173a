// Computes how many pods a ReplicaSet must create, or which pods it must delete.
import type { Pod } from '../../../../core/api/generated/types.ts';
import { inDeletionOrder } from '../../../../core/workload/plan/deletion-order.ts';
import { isActive } from '../../../../core/workload/plan/pod-state.ts';

/** The most pods that one sync creates or deletes. */
const BURST_MAX = 500;

export interface ReplicaInput {
  readonly replicas: number;
  readonly active: readonly Pod[];
  /** The pods of all ReplicaSets of the same owner, so that crowded nodes lose pods first. */
  readonly related: readonly Pod[];
  readonly minReadySeconds?: number | undefined;
  readonly nowMs: number;
}

export interface ReplicaPlan {
  readonly create: number;
  readonly remove: readonly Pod[];
}

export function planReplicas(question: ReplicaInput): ReplicaPlan {
  const { replicas, active, related, minReadySeconds, nowMs } = question;
  const missing = replicas - active.length;
  if (missing >= 0) return { create: Math.min(missing, BURST_MAX), remove: [] };
  const onNode = new Map<string, number>();
  for (const pod of related.filter(isActive)) {
    onNode.set(nodeOf(pod), (onNode.get(nodeOf(pod)) ?? 0) + 1);
  }
  const neighbours = (pod: Pod) => onNode.get(nodeOf(pod)) ?? 0;
  const ordered = inDeletionOrder(active, { nowMs, minReadySeconds, neighbours });
  return { create: 0, remove: ordered.slice(0, Math.min(-missing, BURST_MAX)) };
}

function nodeOf(pod: Pod): string {
  return pod.spec?.nodeName ?? '';
}
