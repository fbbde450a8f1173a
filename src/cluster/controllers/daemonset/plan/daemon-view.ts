// The input for DaemonSet planning: its nodes, and its pods on each.
import type { DaemonSet, Node, Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { resolveIntOrPercent } from '../../../../core/api/meta/share.ts';
import { isAvailable, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { nodeFitOf, isUpdated, nodeOf, type NodeFit } from './daemon-pod.ts';

export interface DaemonSetInput {
  readonly set: DaemonSet;
  /** The hash of the current template's revision. */
  readonly hash: string;
  readonly nodes: readonly Node[];
  /** The pods that the DaemonSet owns. */
  readonly pods: readonly Pod[];
  readonly nowMs: number;
}

/** A node with its daemon pods. Terminated pods that are being deleted are left out. */
export interface DaemonNode extends NodeFit {
  readonly node: string;
  /** Scheduled pods come before unscheduled ones, and older ones first. */
  readonly pods: readonly Pod[];
}

export interface DaemonView extends DaemonSetInput {
  readonly places: readonly DaemonNode[];
  /** Pods that are meant for a node that does not exist. */
  readonly strays: readonly Pod[];
  readonly desired: number;
}

export function daemonViewOf(question: DaemonSetInput): DaemonView {
  const byNode = new Map<string, Pod[]>();
  for (const pod of question.pods) {
    const node = nodeOf(pod);
    if (node === undefined || (isTerminal(pod) && isTerminating(pod))) continue;
    byNode.set(node, [...(byNode.get(node) ?? []), pod]);
  }
  const places = question.nodes
    .map((node) => ({
      node: nameOf(node),
      ...nodeFitOf(question.set, node),
      pods: (byNode.get(nameOf(node)) ?? []).toSorted(byPlacement),
    }))
    .toSorted((left, right) => (left.node < right.node ? -1 : 1));
  for (const { node } of places) byNode.delete(node);
  const strays = [...byNode.values()].flat().filter(({ spec }) => !spec?.nodeName);
  return { ...question, places, strays, desired: places.filter(({ runs }) => runs).length };
}

function byPlacement(left: Pod, right: Pod): number {
  const rank = (pod: Pod) =>
    `${pod.spec?.nodeName ? 0 : 1} ${pod.metadata.creationTimestamp ?? ''} ${nameOf(pod)}`;
  return rank(left) < rank(right) ? -1 : 1;
}

export function isDaemonAvailable(pod: Pod, { set, nowMs }: DaemonSetInput): boolean {
  return isAvailable(pod, { minReadySeconds: set.spec?.minReadySeconds ?? 0, nowMs });
}

/** Resolves maxSurge. */
export function resolveMaxSurge({ set, desired }: DaemonView): number {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  return type === 'RollingUpdate' ? resolveIntOrPercent(rollingUpdate?.maxSurge, desired, 'up') : 0;
}

/** Resolves maxUnavailable, which is at least 1 without a surge. */
export function resolveMaxUnavailable(view: DaemonView): number {
  const { rollingUpdate } = view.set.spec?.updateStrategy ?? {};
  const given = resolveIntOrPercent(rollingUpdate?.maxUnavailable, view.desired, 'up');
  return given === 0 && resolveMaxSurge(view) === 0 ? 1 : given;
}

/** A node's updated and outdated pod; undefined if it has more than one of either. */
export function newAndOldPodOf(
  { pods }: DaemonNode,
  view: DaemonView,
): { newPod: Pod | undefined; oldPod: Pod | undefined } | undefined {
  const living = pods.filter((pod) => !isTerminating(pod));
  const [updated, old] = [true, false].map((wanted) =>
    living.filter((pod) => isUpdated(pod, view) === wanted),
  );
  if ((updated?.length ?? 0) > 1 || (old?.length ?? 0) > 1) return undefined;
  return { newPod: updated?.[0], oldPod: old?.[0] };
}
