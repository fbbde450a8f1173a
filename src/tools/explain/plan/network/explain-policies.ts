// Explains how NetworkPolicies affect connections to a Service from any client.
import { targetPortOf } from '../../../../cluster/controllers/endpointslice/plan/service-endpoints.ts';
import {
  coversPort,
  isolates,
  NOT_ENFORCED_ANNOTATION,
  rulesOf,
  type Direction,
  type PolicyRule,
} from '../../../../cluster/net/policy/plan/policy-meaning.ts';
import type {
  NetworkPolicy,
  NetworkPolicyPeer,
  Pod,
  Service,
  ServicePort,
} from '../../../../core/api/generated/types.ts';
import { formatSelector, matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { kubectl } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { truncatedListText, makeReason, type Reason } from '../reason.ts';

interface PolicyFindings {
  readonly waits: readonly Reason[];
  readonly notes: readonly string[];
  /** No connection gets through at any port. */
  readonly stopsAll: boolean;
}

/**
 * Returns why the cluster does not enforce NetworkPolicies, if it has recorded that in an
 * annotation on them. Otherwise they are assumed to be enforced.
 */
export function whyNotEnforced(policies: readonly NetworkPolicy[]): string | undefined {
  const reason = policies
    .map(({ metadata }) => metadata.annotations?.[NOT_ENFORCED_ANNOTATION])
    .find((note) => note !== undefined);
  return reason && `this cluster does not enforce NetworkPolicies: ${reason}`;
}

/** `pods` are the Service's backends. */
export function explainPolicies(
  service: Service,
  pods: readonly Pod[],
  facts: ClusterFacts,
): PolicyFindings {
  const { networkPolicies = [] } = facts;
  const notEnforced = whyNotEnforced(networkPolicies);
  const ports = networkPolicies.length === 0 ? [] : (service.spec?.ports ?? []);
  const verb = notEnforced ? 'would block' : 'blocks';
  const here = notEnforced ? `; ${notEnforced}` : '';
  const waits: Reason[] = [];
  const notes: string[] = [];
  for (const port of ports) {
    const { policies, peers } = admitted(port, pods, networkPolicies);
    const [first] = policies;
    const stop = `the NetworkPolicy ${truncatedListText(policies.map(nameOf))} ${verb}`;
    const from = truncatedListText([...new Set(peers?.map(peerText))]);
    if (first && peers?.every((peer) => isNobody(peer, facts.pods))) {
      const but = peers.length > 0 ? `: it allows only ${from}, and there are none` : '';
      waits.push(
        makeReason('PolicyStops', {
          message: `${stop} all connections to its port ${port.port}${but}${here}`,
          opens: 'add an ingress rule that allows its clients to reach the port of the pods:',
          commands: [kubectl('edit', first)],
        }),
      );
    } else if (first && peers) {
      notes.push(`${stop} connections to its port ${port.port} except from ${from}${here}`);
    }
    const held = heldClients(port, pods, facts).map(nameOf);
    if (held.length > 0) {
      notes.push(
        `an egress NetworkPolicy ${verb} connections from ` +
          `${truncatedListText(held)} to its port ${port.port}${here}`,
      );
    }
  }
  return {
    waits,
    notes,
    stopsAll: !notEnforced && waits.length > 0 && waits.length === ports.length,
  };
}

function selecting(pod: Pod, direction: Direction, policies: readonly NetworkPolicy[]) {
  return policies.filter((policy) => isolates(policy, direction, pod));
}

/**
 * The peers that may reach any of the pods on this port. `peers` is undefined if access is
 * unrestricted.
 */
function admitted(
  port: ServicePort,
  pods: readonly Pod[],
  all: readonly NetworkPolicy[],
): { policies: NetworkPolicy[]; peers?: NetworkPolicyPeer[] } {
  const policies = new Set<NetworkPolicy>();
  const peers = new Set<NetworkPolicyPeer>();
  for (const pod of pods) {
    const own = selecting(pod, 'Ingress', all);
    const rules = own
      .flatMap((policy) => rulesOf(policy, 'Ingress'))
      .filter((rule) => coversTarget(rule, port, pod));
    if (own.length === 0 || rules.some((rule) => rule.peers.length === 0)) return { policies: [] };
    for (const policy of own) policies.add(policy);
    for (const peer of rules.flatMap((rule) => rule.peers)) peers.add(peer);
  }
  return { policies: [...policies], peers: [...peers] };
}

/** Policies name the port of the pod, not that of the Service. */
function coversTarget(rule: PolicyRule, port: ServicePort, pod: Pod): boolean {
  const target = { protocol: port.protocol ?? 'TCP', port: targetPortOf(port, pod) ?? -1 };
  return coversPort(rule, target, pod);
}

/**
 * Whether the peer certainly matches no client. A peer with a namespace selector or an IP block may
 * match clients that we cannot see.
 */
export function isNobody(peer: NetworkPolicyPeer, pods: readonly Pod[]): boolean {
  if (peer.namespaceSelector || !peer.podSelector) return false;
  const selector = selectorFromObject(peer.podSelector);
  return !pods.some((pod) => matches(selector, pod.metadata.labels));
}

/** The other pods in the namespace whose egress policies certainly block the Service's backends. */
function heldClients(port: ServicePort, behind: readonly Pod[], facts: ClusterFacts): Pod[] {
  const servers = new Set(behind);
  const closed = new Set(
    facts.networkPolicies?.filter(
      (policy) =>
        !rulesOf(policy, 'Egress').some((rule) => {
          const { peers: to } = rule;
          const reached = behind.filter((pod) => coversTarget(rule, port, pod));
          return (
            reached.length > 0 && (to.length === 0 || to.some((peer) => !isNobody(peer, reached)))
          );
        }),
    ),
  );
  return facts.pods.filter((pod) => {
    const own = servers.has(pod) ? [] : selecting(pod, 'Egress', facts.networkPolicies ?? []);
    return own.length > 0 && own.every((policy) => closed.has(policy));
  });
}

function peerText({ ipBlock, podSelector, namespaceSelector }: NetworkPolicyPeer): string {
  if (ipBlock) return ipBlock.cidr;
  const labels = formatSelector(selectorFromObject(podSelector ?? {}));
  const places = namespaceSelector && formatSelector(selectorFromObject(namespaceSelector));
  const where =
    places === undefined
      ? 'this namespace'
      : places
        ? `namespaces with ${places}`
        : 'any namespace';
  return `pods ${labels && `with ${labels} `}in ${where}`;
}
