// NetworkPolicy semantics, shared by enforcement and explanations. Policies are additive: a pod
// that is isolated in a direction accepts exactly the traffic that at least one of them allows.
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import type {
  LabelSelector,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  Pod,
} from '../../../../core/api/generated/types.ts';
import { matches, selectorFromObject } from '../../../../core/api/meta/labels.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import { addressNumber, blockRanges, isInRanges, type AddressRange } from './address-ranges.ts';

/** Set on a policy that the cluster cannot enforce. Its value is the reason. */
export const NOT_ENFORCED_ANNOTATION = 'ordinal.dev/not-enforced';

export type Direction = 'Ingress' | 'Egress';

/** One end of a connection. */
export interface ConnectionEnd {
  readonly address: string;
  /** Absent if only the address is known. */
  readonly pod?: Pod | undefined;
  readonly namespaceLabels?: Readonly<Record<string, string>> | undefined;
  /** The address of the pod's node. */
  readonly nodeAddress?: string | undefined;
}

export interface Connection {
  readonly from: ConnectionEnd;
  readonly to: ConnectionEnd;
  /** `TCP`, `UDP` or `SCTP`. */
  readonly protocol: string;
  /** The pod's port, not the Service's. */
  readonly port: number;
}

/** An empty list matches everything. */
export interface PolicyRule {
  readonly peers: readonly NetworkPolicyPeer[];
  readonly ports: readonly NetworkPolicyPort[];
}

/** The verdict of the policies at one end of a connection. */
export interface PolicyVerdict {
  readonly isAllowed: boolean;
  /**
   * The policies that allow the connection, or else all that isolate the pod. Empty if none
   * applies.
   */
  readonly policies: readonly NetworkPolicy[];
}

export function isolates(policy: NetworkPolicy, direction: Direction, pod: Pod): boolean {
  const { policyTypes = ['Ingress'], podSelector } = policy.spec ?? {};
  return (
    namespaceOf(policy) === namespaceOf(pod) &&
    policyTypes.includes(direction) &&
    hasOwnNetwork(pod) &&
    selects(podSelector, pod.metadata.labels)
  );
}

export function rulesOf({ spec }: NetworkPolicy, direction: Direction): PolicyRule[] {
  return direction === 'Ingress'
    ? (spec?.ingress ?? []).map(({ from = [], ports = [] }) => ({ peers: from, ports }))
    : (spec?.egress ?? []).map(({ to = [], ports = [] }) => ({ peers: to, ports }));
}

/** Whether `party` matches the peers of a rule of this policy. */
export function isPeer(
  policy: NetworkPolicy,
  { peers }: PolicyRule,
  party: ConnectionEnd,
): boolean {
  const { address, pod, namespaceLabels } = party;
  const fits = ({ ipBlock, namespaceSelector, podSelector }: NetworkPolicyPeer) => {
    if (ipBlock) return isInRanges(blockRanges(ipBlock), addressNumber(address));
    if (!pod || !hasOwnNetwork(pod)) return false;
    const isInNamespace = namespaceSelector
      ? selects(namespaceSelector, namespaceLabels)
      : namespaceOf(pod) === namespaceOf(policy);
    return isInNamespace && selects(podSelector, pod.metadata.labels);
  };
  return peers.length === 0 || peers.some(fits);
}

const EVERY_PORT: AddressRange = [0, 65_535];

/** A named port is looked up in `server`, the destination pod, which may not have it. */
export function portRanges(
  { protocol = 'TCP', port, endPort }: NetworkPolicyPort,
  server: Pod | undefined,
): AddressRange[] {
  if (port === undefined) return [EVERY_PORT];
  if (typeof port === 'number') return [[port, endPort ?? port]];
  return (server ? containerAndSidecarPorts(server) : [])
    .filter(({ name, protocol: own = 'TCP' }) => name === port && own === protocol)
    .map(({ containerPort }) => [containerPort, containerPort]);
}

export function coversPort(
  { ports }: PolicyRule,
  { protocol, port }: Pick<Connection, 'protocol' | 'port'>,
  server: Pod | undefined,
): boolean {
  const covers = (other: NetworkPolicyPort) =>
    (other.protocol ?? 'TCP') === protocol && isInRanges(portRanges(other, server), port);
  return ports.length === 0 || ports.some(covers);
}

/** The addresses that no policy blocks for a pod: its own and its node's. */
export function alwaysAllowedAddresses({ address, nodeAddress }: ConnectionEnd): string[] {
  return nodeAddress === undefined ? [address] : [address, nodeAddress];
}

/** A connection succeeds if both the client's `Egress` and the server's `Ingress` allow it. */
export function judgeConnection(
  policies: readonly NetworkPolicy[],
  direction: Direction,
  connection: Connection,
): PolicyVerdict {
  const { from, to } = connection;
  const [own, other] = direction === 'Ingress' ? [to, from] : [from, to];
  const { pod } = own;
  if (!pod || alwaysAllowedAddresses(own).includes(other.address))
    return { isAllowed: true, policies: [] };
  const isolating = policies.filter((policy) => isolates(policy, direction, pod));
  const allowing = isolating.filter((policy) =>
    rulesOf(policy, direction).some(
      (rule) => isPeer(policy, rule, other) && coversPort(rule, connection, to.pod),
    ),
  );
  if (allowing.length > 0) return { isAllowed: true, policies: allowing };
  return { isAllowed: isolating.length === 0, policies: isolating };
}

/**
 * Represents the built-in DNS as a CoreDNS pod, because policies that were written for other
 * clusters allow DNS by selecting such pods.
 */
export function dnsConnectionEnd(
  address: string,
  namespaceLabels: ConnectionEnd['namespaceLabels'],
): ConnectionEnd {
  const ports = [
    { name: 'dns', protocol: 'UDP', containerPort: 53 },
    { name: 'dns-tcp', protocol: 'TCP', containerPort: 53 },
  ];
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'coredns', namespace: DNS_NAMESPACE, labels: { 'k8s-app': 'kube-dns' } },
    spec: { containers: [{ name: 'coredns', ports }] },
  };
  return { address, pod, namespaceLabels };
}

export const DNS_NAMESPACE = 'kube-system';

/** False for a `hostNetwork` pod, which policies treat as its node. */
export function hasOwnNetwork({ spec }: Pod): boolean {
  return spec?.hostNetwork !== true;
}

function selects(
  selector: LabelSelector | undefined,
  labels: ConnectionEnd['namespaceLabels'],
): boolean {
  return matches(selectorFromObject(selector ?? {}), labels);
}
