// Finds a node on which an unschedulable pod would fit if pods of lower priority were deleted, and
// selects those pods (upstream's DefaultPreemption).
import type { Pod } from '../../../../core/api/generated/types.ts';
import { isTerminating } from '../../../../core/api/meta/object.ts';
import { chooseNode, type ClusterView } from './choose-node.ts';
import { countByController, sumOfRequests, type SchedulerNodeInfo } from './node-facts.ts';
import type { SchedulerPodInfo } from './pod-facts.ts';

export interface Preemption {
  readonly node: string;
  /** The pods to delete; empty if enough are already terminating. */
  readonly victims: readonly Pod[];
}

/** The most candidate nodes that are compared. */
const CANDIDATES_MAX = 100;

const priorityOf = ({ spec }: Pod) => spec?.priority ?? 0;

/**
 * Returns the node and the victims, or undefined if preempting pods would not help. `isProtected`
 * tests whether a PDB forbids disrupting a pod.
 */
export function planPreemption(
  facts: SchedulerPodInfo,
  cluster: ClusterView,
  isProtected: (pod: Pod) => boolean,
): Preemption | undefined {
  if (facts.pod.spec?.preemptionPolicy === 'Never') return undefined;
  const fits = fitsWithout(facts, cluster);
  const candidates: { node: string; victims: readonly Pod[]; costs: number[] }[] = [];
  for (const node of cluster.nodes) {
    // Assumed pods, which are not bound yet, cannot be victims.
    const lower = [...node.pods.values()].filter(
      ({ pod }) => pod.spec?.nodeName && priorityOf(pod) < priorityOf(facts.pod),
    );
    const going = lower.filter(({ pod }) => isTerminating(pod));
    if (going.length > 0 && fits(node, going)) return { node: node.name, victims: [] };
    if (lower.length === 0 || !fits(node, lower)) continue;
    const guarded = new Set(lower.map(({ pod }) => pod).filter(isProtected));
    const victims = spare(lower, guarded, (rest) => fits(node, rest));
    candidates.push({ node: node.name, victims, costs: costsOf(victims, guarded) });
    if (candidates.length === CANDIDATES_MAX) break;
  }
  return candidates.toSorted((a, b) => compareCosts(a.costs, b.costs))[0];
}

/**
 * Returns a function that tests whether the pod would fit on `node` without the pods in `leaving`.
 */
function fitsWithout(facts: SchedulerPodInfo, cluster: ClusterView) {
  return (node: SchedulerNodeInfo, leaving: readonly SchedulerPodInfo[]): boolean => {
    const gone = new Set(leaving);
    const pods = new Map([...node.pods].filter(([, other]) => !gone.has(other)));
    const freed = {
      ...node,
      pods,
      requested: sumOfRequests(pods.values()),
      controlled: countByController(pods.values()),
    };
    const nodes = cluster.nodes.map((other) => (other === node ? freed : other));
    const avoiding = cluster.avoiding.filter((other) => !gone.has(other.facts));
    return chooseNode(facts, { ...cluster, nodes, avoiding }).node?.name === node.name;
  };
}

/**
 * Spares as many pods from preemption as possible, PDB-protected and high-priority pods first.
 * Returns the remaining pods, which are the victims.
 */
function spare(
  lower: readonly SchedulerPodInfo[],
  guarded: ReadonlySet<Pod>,
  fits: (leaving: readonly SchedulerPodInfo[]) => boolean,
): Pod[] {
  const order = lower.toSorted(
    (a, b) =>
      Number(guarded.has(b.pod)) - Number(guarded.has(a.pod)) ||
      priorityOf(b.pod) - priorityOf(a.pod) ||
      (startOf(a.pod) < startOf(b.pod) ? -1 : 1),
  );
  let leaving = order;
  for (const pod of order) {
    const rest = leaving.filter((other) => other !== pod);
    if (fits(rest)) leaving = rest;
  }
  return leaving.map(({ pod }) => pod);
}

const startOf = ({ status }: Pod) => status?.startTime ?? '';

/** The criteria for comparing nodes, most important first. */
function costsOf(victims: readonly Pod[], guarded: ReadonlySet<Pod>): number[] {
  const priorities = victims.map(priorityOf);
  const sum = priorities.reduce((total, priority) => total + priority, 0);
  return [
    victims.filter((pod) => guarded.has(pod)).length,
    Math.max(...priorities),
    sum,
    victims.length,
  ];
}

function compareCosts(left: readonly number[], right: readonly number[]): number {
  const index = left.findIndex((cost, at) => cost !== right[at]);
  return (left[index] ?? 0) - (right[index] ?? 0);
}
