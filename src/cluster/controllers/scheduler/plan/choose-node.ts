// Chooses the node for a pod, or explains why none fits.
import {
  matchesPodAffinityToNode,
  preferredNodeWeight,
} from '../../../../core/api/core/node/node-affinity.ts';
import { avoidedTaints, forbiddingTaint } from '../../../../core/workload/plan/taints.ts';
import {
  hasPortConflict,
  missingResources,
  PORTS_TAKEN,
  type SchedulerNodeInfo,
} from './node-facts.ts';
import {
  podAffinityCheck,
  preferredPodWeight,
  type AffinityView,
  type NodeCheck,
} from './pod-affinity.ts';
import type { SchedulerPodInfo } from './pod-facts.ts';
import {
  planVolumes,
  resolveVolumes,
  type PodVolumes,
  type VolumePlan,
  type VolumeView,
} from './pod-volumes.ts';
import { topologySpreadCheck } from './topology-spread.ts';
import { volumeLimitCheck, nodesWithDrivers } from './volume-limits.ts';

export interface ClusterView extends AffinityView {
  readonly volumes: VolumeView;
}

export interface UnfitNode {
  readonly node: SchedulerNodeInfo;
  /** Upstream's messages. */
  readonly reasons: readonly string[];
}

export interface SchedulingFailure {
  readonly node: undefined;
  readonly message: string;
  /** Each node with its reasons; empty if the failure does not depend on the node. */
  readonly unfit: readonly UnfitNode[];
}

export type SchedulingDecision =
  | { readonly node: SchedulerNodeInfo; readonly volumes: VolumePlan }
  | SchedulingFailure;

/** Filters, then scores all nodes; pure. */
export function chooseNode(facts: SchedulerPodInfo, cluster: ClusterView): SchedulingDecision {
  const { nodes } = cluster;
  if (nodes.length === 0) return refusal('no nodes available to schedule pods');
  const volumes = resolveVolumes(facts, cluster.volumes);
  if (typeof volumes === 'string') {
    return refusal(`0/${nodes.length} nodes are available: ${volumes}.`);
  }
  const affinity = podAffinityCheck(facts, cluster);
  const spread = topologySpreadCheck(facts, nodes);
  const limits = volumeLimitCheck(facts, cluster.volumes);
  const fitting: { node: SchedulerNodeInfo; volumes: VolumePlan }[] = [];
  const unfit: UnfitNode[] = [];
  for (const node of nodes) {
    const found = fit(facts, node, { volumes, cluster, checks: [limits, spread, affinity] });
    if (Array.isArray(found)) unfit.push({ node, reasons: found });
    else fitting.push({ node, volumes: found });
  }
  const candidates = nodesWithDrivers(fitting, facts, cluster.volumes);
  return best(facts, candidates, cluster) ?? refusal(unavailable(unfit), unfit);
}

function refusal(message: string, unfit: readonly UnfitNode[] = []): SchedulingFailure {
  return { node: undefined, message, unfit };
}

/** Upstream's sentence: `0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were …`. */
function unavailable(unfit: readonly UnfitNode[]): string {
  const counts = new Map<string, number>();
  for (const reason of unfit.flatMap(({ reasons }) => reasons)) {
    counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  const texts = [...counts].map(([reason, times]) => `${times} ${reason}`).toSorted();
  return `0/${unfit.length} nodes are available: ${texts.join(', ')}.`;
}

interface FitContext {
  readonly volumes: PodVolumes;
  readonly cluster: ClusterView;
  readonly checks: readonly NodeCheck[];
}

/** The volume plan, or the reasons of the first check that fails, in upstream's order. */
function fit(
  facts: SchedulerPodInfo,
  node: SchedulerNodeInfo,
  context: FitContext,
): VolumePlan | string[] {
  const { pod } = facts;
  const object = unfitObject(facts, node);
  if (object !== undefined) return [object];
  if (!matchesPodAffinityToNode(pod, node.node)) {
    return ["node(s) didn't match Pod's node affinity/selector"];
  }
  if (hasPortConflict(facts, node)) {
    return [PORTS_TAKEN];
  }
  const missing = missingResources(facts, node);
  if (missing.length > 0) return missing;
  const plan = planVolumes(context.volumes, node.node, context.cluster.volumes);
  if (typeof plan === 'string') return [plan];
  for (const check of context.checks) {
    const reason = check(node);
    if (reason !== undefined) return [reason];
  }
  return plan;
}

const UNSCHEDULABLE = {
  key: 'node.kubernetes.io/unschedulable',
  effect: 'NoSchedule',
};

/**
 * Rejects a node that is being deleted, is cordoned or has an untolerated taint. Readiness is
 * checked only through taints, which some pods tolerate.
 */
function unfitObject({ pod }: SchedulerPodInfo, { node }: SchedulerNodeInfo): string | undefined {
  if (node.metadata.deletionTimestamp !== undefined) return 'node(s) were being deleted';
  const closed = { ...node, spec: { taints: [UNSCHEDULABLE] } };
  if (node.spec?.unschedulable === true && forbiddingTaint(pod, closed)) {
    return 'node(s) were unschedulable';
  }
  return forbiddingTaint(pod, node) ? 'node(s) had untolerated taint(s)' : undefined;
}

type Candidate = { readonly node: SchedulerNodeInfo; readonly volumes: VolumePlan };

/** The candidate with the highest score. Ties are broken by name. */
function best(
  facts: SchedulerPodInfo,
  candidates: readonly Candidate[],
  cluster: ClusterView,
): Candidate | undefined {
  if (candidates.length < 2) return candidates[0];
  const podWeight = preferredPodWeight(facts, cluster);
  const scored = candidates.map((candidate) => ({
    candidate,
    score:
      leastAllocated(facts, candidate.node) -
      100 * siblings(facts, candidate.node) +
      preferredNodeWeight(facts.pod, candidate.node.node) * 10 +
      podWeight(candidate.node) * 10 -
      300 * avoidedTaints(facts.pod, candidate.node.node),
  }));
  scored.sort(
    (a, b) => b.score - a.score || (a.candidate.node.name < b.candidate.node.name ? -1 : 1),
  );
  return scored[0]?.candidate;
}

/** Free share of cpu and memory after placing the pod, 0 to 100. */
function leastAllocated({ requests }: SchedulerPodInfo, node: SchedulerNodeInfo): number {
  const shares = ['cpu', 'memory', 'pods'].map((name) => {
    const total = node.allocatable.get(name) ?? 0;
    const used =
      name === 'pods'
        ? node.pods.size + 1
        : (node.requested.get(name) ?? 0) + (requests.get(name) ?? 0);
    return total === 0 ? 0 : Math.max(1 - used / total, 0);
  });
  return (100 * shares.reduce((sum, share) => sum + share, 0)) / shares.length;
}

/** Pods of the same controller on the node. */
function siblings({ controllerUid }: SchedulerPodInfo, { controlled }: SchedulerNodeInfo): number {
  return controllerUid === '' ? 0 : (controlled.get(controllerUid) ?? 0);
}
