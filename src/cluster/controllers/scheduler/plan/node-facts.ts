// What the scheduler knows of a node: the object, what it can hold and which pods it holds.
import type { Node } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { parseQuantityToNumber } from '../../../../core/api/meta/quantity.ts';
import type { HostPort, SchedulerPodInfo } from './pod-facts.ts';

export interface SchedulerNodeInfo {
  readonly node: Node;
  readonly name: string;
  readonly allocatable: ReadonlyMap<string, number>;
  /** Pods on it that have not ended, by key. */
  readonly pods: ReadonlyMap<string, SchedulerPodInfo>;
  /** Sum of the requests of those pods. */
  readonly requested: ReadonlyMap<string, number>;
  /** The number of those pods for each controller, keyed by the controller's UID. */
  readonly controlled: ReadonlyMap<string, number>;
}

/** The facts that come from the Node object alone, without its pods. */
export function nodeInfoWithoutPods(
  node: Node,
): Pick<SchedulerNodeInfo, 'node' | 'name' | 'allocatable'> {
  const allocatable = Object.entries(node.status?.allocatable ?? {});
  return {
    node,
    name: nameOf(node),
    allocatable: new Map(
      allocatable.map(([name, amount]) => [name, parseQuantityToNumber(amount)]),
    ),
  };
}

/** Amounts that the pods ask for together. */
export function sumOfRequests(pods: Iterable<SchedulerPodInfo>): ReadonlyMap<string, number> {
  const sum = new Map<string, number>();
  for (const { requests } of pods) {
    for (const [name, amount] of requests) sum.set(name, (sum.get(name) ?? 0) + amount);
  }
  return sum;
}

export function countByController(pods: Iterable<SchedulerPodInfo>): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { controllerUid: uid } of pods) counts.set(uid, (counts.get(uid) ?? 0) + 1);
  return counts;
}

/**
 * The reasons why the pod's requests do not fit, in upstream's wording, such as `Too many pods` or
 * `Insufficient cpu`.
 */
export function missingResources(
  { requests }: SchedulerPodInfo,
  node: SchedulerNodeInfo,
): string[] {
  const reasons: string[] = [];
  if (node.pods.size + 1 > (node.allocatable.get('pods') ?? 0)) reasons.push('Too many pods');
  for (const [name, amount] of requests) {
    if (amount === 0) continue;
    const free = (node.allocatable.get(name) ?? 0) - (node.requested.get(name) ?? 0);
    // Tolerate floating-point error; real requests are far larger.
    if (amount > free + 1e-9) reasons.push(`Insufficient ${name}`);
  }
  return reasons;
}

export const PORTS_TAKEN = "node(s) didn't have free ports for the requested pod ports";

/** True when a host port that the pod wants is taken on the node. */
export function hasPortConflict({ hostPorts }: SchedulerPodInfo, node: SchedulerNodeInfo): boolean {
  if (hostPorts.length === 0) return false;
  const taken = [...node.pods.values()].flatMap((other) => other.hostPorts);
  return hostPorts.some((wanted) => taken.some((other) => portsClash(wanted, other)));
}

export function portsClash(left: HostPort, right: HostPort): boolean {
  if (left.port !== right.port || left.protocol !== right.protocol) return false;
  return left.ip === right.ip || left.ip === '0.0.0.0' || right.ip === '0.0.0.0';
}
