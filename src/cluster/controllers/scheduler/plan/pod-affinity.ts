// Required pod affinity and anti-affinity, precomputed for a pod and then checked for each node.
import { termMatches, type AffinityTerm, type NamespaceLabels } from './affinity-term.ts';
import type { SchedulerNodeInfo } from './node-facts.ts';
import type { SchedulerPodInfo } from './pod-facts.ts';

export interface AffinityView {
  readonly nodes: readonly SchedulerNodeInfo[];
  /** Placed pods that have required anti-affinity, with their nodes. */
  readonly avoiding: readonly {
    readonly facts: SchedulerPodInfo;
    readonly node: SchedulerNodeInfo;
  }[];
  readonly namespaceLabels: NamespaceLabels;
}

/** Gives the reason why a node is unfit, or undefined. */
export type NodeCheck = (node: SchedulerNodeInfo) => string | undefined;

export const AFFINITY_MISMATCH = "node(s) didn't match pod affinity rules";
export const ANTI_AFFINITY_MISMATCH = "node(s) didn't match pod anti-affinity rules";
export const EXISTING_ANTI_AFFINITY = "node(s) didn't satisfy existing pods anti-affinity rules";

/** Label key and value of a topology domain. */
function domainOf(term: AffinityTerm, node: SchedulerNodeInfo): string | undefined {
  const value = node.node.metadata.labels?.[term.topologyKey];
  return value === undefined ? undefined : `${term.topologyKey}=${value}`;
}

/** The topology domains that have a pod matching the term. */
function domainsWith(term: AffinityTerm, view: AffinityView): ReadonlySet<string> {
  const domains = new Set<string>();
  for (const node of view.nodes) {
    const domain = domainOf(term, node);
    if (domain === undefined || domains.has(domain)) continue;
    for (const { pod } of node.pods.values()) {
      if (!termMatches(term, pod, view.namespaceLabels)) continue;
      domains.add(domain);
      break;
    }
  }
  return domains;
}

/** Checks the pod's own affinity terms and those of existing pods. */
export function podAffinityCheck(facts: SchedulerPodInfo, view: AffinityView): NodeCheck {
  const wanted = facts.affinity.map((term) => ({ term, domains: domainsWith(term, view) }));
  const avoided = facts.antiAffinity.map((term) => ({ term, domains: domainsWith(term, view) }));
  const closed = new Set<string>();
  for (const { facts: other, node } of view.avoiding) {
    for (const term of other.antiAffinity) {
      const domain = domainOf(term, node);
      if (domain !== undefined && termMatches(term, facts.pod, view.namespaceLabels)) {
        closed.add(domain);
      }
    }
  }
  // The first pod of a group with affinity to itself has no pod to match yet.
  const isFirst =
    wanted.every(({ domains }) => domains.size === 0) &&
    wanted.every(({ term }) => termMatches(term, facts.pod, view.namespaceLabels));
  return (node) => {
    const missing = wanted.some(({ term, domains }) => {
      const domain = domainOf(term, node);
      return domain === undefined || (!isFirst && !domains.has(domain));
    });
    if (missing) return AFFINITY_MISMATCH;
    if (avoided.some(({ term, domains }) => domains.has(domainOf(term, node) ?? ''))) {
      return ANTI_AFFINITY_MISMATCH;
    }
    const labels = Object.entries(node.node.metadata.labels ?? {});
    const isClosed =
      closed.size > 0 && labels.some(([key, value]) => closed.has(`${key}=${value}`));
    return isClosed ? EXISTING_ANTI_AFFINITY : undefined;
  };
}

/** Sum of the weights of the preferred terms that a node fulfils. */
export function preferredPodWeight(
  facts: SchedulerPodInfo,
  view: AffinityView,
): (node: SchedulerNodeInfo) => number {
  const preferred = facts.preferred.map(({ term, weight }) => ({
    term,
    weight,
    domains: domainsWith(term, view),
  }));
  return (node) =>
    preferred
      .filter(({ term, domains }) => domains.has(domainOf(term, node) ?? ''))
      .reduce((sum, { weight }) => sum + weight, 0);
}
