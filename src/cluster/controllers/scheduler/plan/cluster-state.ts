// The scheduler's cache of nodes and scheduled pods. A pod that was just placed counts on its node
// (is "assumed") before the informer reports the binding.
import { setsNodeName } from '../../../../core/api/core/pod/sets-node-name.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
} from '../../../../core/api/meta/object.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { nodeInfoWithoutPods, type SchedulerNodeInfo } from './node-facts.ts';
import { schedulerPodInfo, type SchedulerPodInfo } from './pod-facts.ts';

interface NodeEntry {
  /** Absent if pods refer to the node, but its object is not known. */
  base: ReturnType<typeof nodeInfoWithoutPods> | undefined;
  readonly pods: Map<string, SchedulerPodInfo>;
  requested: Map<string, number>;
  readonly controlled: Map<string, number>;
}

export class ClusterState {
  readonly #nodes = new Map<string, NodeEntry>();
  /** Node of each placed pod. */
  readonly #placed = new Map<string, string>();
  readonly #assumed = new Map<string, { readonly uid: string; readonly confirmed: boolean }>();
  /** For each PVC, the keys of the scheduled pods that use it. */
  readonly #claimUsers = new Map<string, Set<string>>();
  readonly #avoiding = new Set<string>();
  #snapshot: SchedulerNodeInfo[] | undefined;

  /** A state with the same nodes and placed pods, which changes apart from this one. */
  copy(): ClusterState {
    const copy = new ClusterState();
    for (const [name, { base, pods, requested, controlled }] of this.#nodes) {
      const sums = { requested: new Map(requested), controlled: new Map(controlled) };
      copy.#nodes.set(name, { base, pods: new Map(pods), ...sums });
    }
    for (const [key, node] of this.#placed) copy.#placed.set(key, node);
    for (const [claim, users] of this.#claimUsers) copy.#claimUsers.set(claim, new Set(users));
    for (const key of this.#avoiding) copy.#avoiding.add(key);
    return copy;
  }

  setNode(node: Node): void {
    this.#entry(nameOf(node)).base = nodeInfoWithoutPods(node);
    this.#snapshot = undefined;
  }

  deleteNode(name: string): void {
    const entry = this.#nodes.get(name);
    if (!entry) return;
    entry.base = undefined;
    if (entry.pods.size === 0) this.#nodes.delete(name);
    this.#snapshot = undefined;
  }

  /** Takes in the newest state of a pod. */
  setPod(pod: Pod): void {
    const key = keyOf(pod);
    const node = pod.spec?.nodeName ?? '';
    const ended = isTerminal(pod);
    if (node === '' && !ended && this.#assumed.get(key)?.uid === uidOf(pod)) return;
    this.deletePod(key);
    if (node !== '' && !ended) this.#place(schedulerPodInfo(pod), node);
  }

  deletePod(key: string): void {
    this.#assumed.delete(key);
    const name = this.#placed.get(key);
    const entry = name === undefined ? undefined : this.#nodes.get(name);
    const facts = entry?.pods.get(key);
    if (!entry || !facts) return;
    this.#placed.delete(key);
    entry.pods.delete(key);
    const others = (entry.controlled.get(facts.controllerUid) ?? 0) - 1;
    if (others > 0) entry.controlled.set(facts.controllerUid, others);
    else entry.controlled.delete(facts.controllerUid);
    for (const [resource, amount] of facts.requests) {
      entry.requested.set(resource, (entry.requested.get(resource) ?? 0) - amount);
    }
    // Reset the sums of an empty node, to discard rounding errors.
    if (entry.pods.size === 0) entry.requested = new Map();
    for (const claim of claimsOf(facts)) {
      const users = this.#claimUsers.get(claim);
      users?.delete(key);
      if (users?.size === 0) this.#claimUsers.delete(claim);
    }
    this.#avoiding.delete(key);
    this.#snapshot = undefined;
  }

  /** Counts the pod on the node until the informer reports it, or forget() is called. */
  assume(facts: SchedulerPodInfo, node: string): void {
    this.deletePod(facts.key);
    this.#place(facts, node);
    this.#assumed.set(facts.key, { uid: uidOf(facts.pod), confirmed: false });
  }

  /** Undoes `assume`. A pod that the informer has reported as scheduled is kept. */
  forget(key: string): void {
    if (this.#assumed.has(key)) this.deletePod(key);
  }

  /**
   * Records that the API server has accepted an assumed pod's binding, which the informer will
   * report later.
   */
  confirm(key: string): void {
    const assumed = this.#assumed.get(key);
    if (assumed) this.#assumed.set(key, { ...assumed, confirmed: true });
  }

  isConfirmed(key: string): boolean {
    return this.#assumed.get(key)?.confirmed === true;
  }

  isUsedByOther(claimKey: string, podKey: string): boolean {
    const users = this.#claimUsers.get(claimKey);
    return users !== undefined && (users.size > 1 || !users.has(podKey));
  }

  /** All nodes there are, in the order of their appearance. */
  nodes(): readonly SchedulerNodeInfo[] {
    this.#snapshot ??= [...this.#nodes.values()].flatMap(({ base, ...held }) =>
      base ? [{ ...base, ...held }] : [],
    );
    return this.#snapshot;
  }

  /** Placed pods with required anti-affinity. */
  avoiding(): { facts: SchedulerPodInfo; node: SchedulerNodeInfo }[] {
    if (this.#avoiding.size === 0) return [];
    const byName = new Map(this.nodes().map((node) => [node.name, node]));
    return [...this.#avoiding].flatMap((key) => {
      const node = byName.get(this.#placed.get(key) ?? '');
      const facts = node?.pods.get(key);
      return node && facts ? [{ facts, node }] : [];
    });
  }

  #entry(name: string): NodeEntry {
    const entry = this.#nodes.get(name) ?? {
      base: undefined,
      pods: new Map(),
      requested: new Map(),
      controlled: new Map(),
    };
    this.#nodes.set(name, entry);
    return entry;
  }

  #place(facts: SchedulerPodInfo, node: string): void {
    const entry = this.#entry(node);
    entry.pods.set(facts.key, facts);
    const { controllerUid: uid } = facts;
    entry.controlled.set(uid, (entry.controlled.get(uid) ?? 0) + 1);
    for (const [resource, amount] of facts.requests) {
      entry.requested.set(resource, (entry.requested.get(resource) ?? 0) + amount);
    }
    this.#placed.set(facts.key, node);
    for (const claim of claimsOf(facts)) {
      this.#claimUsers.set(claim, (this.#claimUsers.get(claim) ?? new Set()).add(facts.key));
    }
    if (facts.antiAffinity.length > 0) this.#avoiding.add(facts.key);
    this.#snapshot = undefined;
  }
}

function claimsOf({ pod, claims }: SchedulerPodInfo): string[] {
  return claims.map((name) => `${namespaceOf(pod)}/${name}`);
}

/** The `spec.schedulerName` of the pods that this scheduler handles. */
export const SCHEDULER_NAME = 'default-scheduler';

/** True for a pod that this scheduler has to place. */
export function needsScheduling(pod: Pod): boolean {
  const { nodeName = '', schedulerName = SCHEDULER_NAME, schedulingGates = [] } = pod.spec ?? {};
  return (
    nodeName === '' &&
    schedulerName === SCHEDULER_NAME &&
    schedulingGates.length === 0 &&
    !isTerminating(pod) &&
    !isTerminal(pod)
  );
}

/** The label of StatefulSet and OrdinalSet pods. */
const MEMBER_LABEL = 'statefulset.kubernetes.io/pod-name';

/**
 * True for a StatefulSet or OrdinalSet pod with PVCs that is scheduled but still Pending. One of
 * its PVCs may have been recreated after scheduling. A pod that names its own node was never
 * scheduled, and Kubernetes leaves its PVCs unbound (SS-864).
 */
export function mayHaveRecreatedClaims(pod: Pod): boolean {
  const { nodeName = '', schedulerName = SCHEDULER_NAME } = pod.spec ?? {};
  return (
    nodeName !== '' &&
    schedulerName === SCHEDULER_NAME &&
    pod.status?.phase === 'Pending' &&
    pod.metadata.labels?.[MEMBER_LABEL] !== undefined &&
    !isTerminating(pod) &&
    claimNames(pod).length > 0 &&
    !setsNodeName(pod)
  );
}
