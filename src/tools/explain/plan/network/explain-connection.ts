// Finds the NetworkPolicies that allow or block a pod's connection.
import {
  judgeConnection,
  alwaysAllowedAddresses,
  type Connection,
  type Direction,
  type ConnectionEnd,
} from '../../../../cluster/net/policy/plan/policy-meaning.ts';
import type { NetworkPolicy } from '../../../../core/api/generated/types.ts';
import { keyOf, nameOf } from '../../../../core/api/meta/object.ts';
import { truncatedListText } from '../reason.ts';
import { whyNotEnforced } from './explain-policies.ts';

export interface ConnectionFacts {
  readonly from: ConnectionEnd;
  /** A single destination, or the endpoints of a Service. */
  readonly servers: readonly { readonly party: ConnectionEnd; readonly port: number }[];
  readonly protocol: string;
  /** The policies in the source and destination namespaces. */
  readonly policies: readonly NetworkPolicy[];
  /** The DNS server that the client queries, if the destination is a name. */
  readonly dns?: ConnectionEnd | undefined;
}

interface EndReport {
  readonly isAllowed: boolean;
  /**
   * `namespace/name` of the policies that allow the connection, or else of all that isolate the
   * pod.
   */
  readonly policies: readonly string[];
  readonly message: string;
}

interface ServerReport {
  /** `pod/db-0`, or an address. */
  readonly server: string;
  readonly port: number;
  readonly isAllowed: boolean;
  readonly egress: EndReport;
  readonly ingress: EndReport;
}

export interface ConnectionReport {
  /** `partly`: it depends on the pod that the Service chooses. */
  readonly verdict: 'allowed' | 'stopped' | 'partly' | 'nobody';
  /** If false, the cluster does not enforce policies and the verdict is hypothetical. */
  readonly isEnforced: boolean;
  readonly servers: readonly ServerReport[];
  readonly notes: readonly string[];
}

const NO_NAMES =
  'the pod cannot resolve names, because DNS is blocked: allow egress to port 53 ' +
  '(UDP and TCP) of the pods with k8s-app=kube-dns in kube-system';

export function explainConnection(facts: ConnectionFacts): ConnectionReport {
  const { from, protocol, policies, dns } = facts;
  const servers = facts.servers.map(({ party: to, port }): ServerReport => {
    const egress = endReport(policies, 'Egress', { from, to, protocol, port });
    const ingress = endReport(policies, 'Ingress', { from, to, protocol, port });
    const server = to.pod ? `pod/${nameOf(to.pod)}` : to.address;
    return { server, port, isAllowed: egress.isAllowed && ingress.isAllowed, egress, ingress };
  });
  const mayAsk =
    !dns ||
    judgeConnection(policies, 'Egress', { from, to: dns, protocol: 'UDP', port: 53 }).isAllowed;
  const notEnforced = whyNotEnforced(policies);
  const notes = [...(mayAsk ? [] : [NO_NAMES]), ...(notEnforced ? [notEnforced] : [])];
  return { verdict: verdictOf(servers), isEnforced: !notEnforced, servers, notes };
}

function verdictOf(servers: readonly ServerReport[]): ConnectionReport['verdict'] {
  if (servers.length === 0) return 'nobody';
  if (servers.every(({ isAllowed }) => isAllowed)) return 'allowed';
  return servers.some(({ isAllowed }) => isAllowed) ? 'partly' : 'stopped';
}

function endReport(
  all: readonly NetworkPolicy[],
  direction: Direction,
  connection: Connection,
): EndReport {
  const { isAllowed, policies: deciding } = judgeConnection(all, direction, connection);
  const policies = deciding.map(keyOf);
  const { from, to } = connection;
  const [own, other] = direction === 'Egress' ? [from, to] : [to, from];
  const name = own.pod && nameOf(own.pod);
  const message = () => {
    if (name === undefined) return `${own.address} is not a pod, so no policies apply to it`;
    if (alwaysAllowedAddresses(own).includes(other.address))
      return 'traffic between a pod and its own node is always allowed';
    if (policies.length === 0) return `no policy isolates ${name}`;
    const named = `the NetworkPolicy ${truncatedListText(policies)}`;
    return isAllowed
      ? `allowed by ${named}`
      : `blocked: ${name} is isolated by ${named}, and no rule allows this connection`;
  };
  return { isAllowed, policies, message: message() };
}
