// Where a connection of a pod goes when its destination is not in the cluster: a pure decision from
// what the options allow and what the machine looks like. TCP and UDP alike.
import { isIpv4Loopback, inNetwork, isDottedIpv4 } from '../../../../core/api/meta/ip-address.ts';

export type Access = 'all' | 'none';

/** What the user allows; may change while connections are open. */
export interface AccessPolicy {
  /** `--host-access`: the machine itself, by whichever of its addresses. */
  readonly host: Access;
  /** `--link-local-access`: addresses at which clouds keep a machine's credentials. */
  readonly linkLocal: Access;
  /** `--registry-access none`: a port of the machine that is closed even if the others are open. */
  readonly closedPort?: number | undefined;
}

export interface AccessSnapshot {
  readonly policy: AccessPolicy;
  /** What pods know as the machine; nothing else has it. */
  readonly hostAddress: string;
  /** `10.244.0.0/16` …: whoever is there is reached without us, or is not there. */
  readonly clusterNetworks: readonly string[];
  /** Addresses of the machine's interfaces, of both families. */
  readonly ownAddresses: ReadonlySet<string>;
}

export interface Destination {
  readonly address: string;
  readonly port: number;
}

export type AccessDecision =
  /** Connect to the first of these that accepts. */
  | { readonly kind: 'connect'; readonly addresses: readonly string[] }
  /** `closed` by an option, or `nowhere`: nothing can be there. */
  | { readonly kind: 'refuse'; readonly because: 'closed' | 'nowhere' };

export type Decision =
  | AccessDecision
  /** To a pod, for a Service. */
  | { readonly kind: 'lead'; readonly target: Destination }
  /** No pod is there for the Service. */
  | { readonly kind: 'refuse'; readonly because: 'nobody' };

/** This network, loopback, groups of receivers, reserved numbers and broadcasts. */
const NOWHERE = ['0.0.0.0/8', '127.0.0.0/8', '224.0.0.0/4', '240.0.0.0/4'];
/** What is link-local, and what Alibaba Cloud and Azure have in its place. */
const LINK_LOCAL = ['169.254.0.0/16', '100.100.100.200/32', '168.63.129.16/32'];
/** Azure answers names at the same address, which pods may ask. */
const AZURE = '168.63.129.16';
const DNS_PORT = 53;
const LOOPBACK = ['127.0.0.1', '::1'];

export function decideAccess(
  { address, port }: Destination,
  snapshot: AccessSnapshot,
): AccessDecision {
  const { policy, hostAddress, clusterNetworks, ownAddresses } = snapshot;
  const isIn = (networks: readonly string[]) => networks.some((one) => inNetwork(address, one));
  if (address === hostAddress) {
    if (policy.host === 'none' || port === policy.closedPort)
      return { kind: 'refuse', because: 'closed' };
    // A program may listen on one address only; on loopback is where most do.
    const others = [...ownAddresses].filter((own) => isDottedIpv4(own) && !isIpv4Loopback(own));
    return { kind: 'connect', addresses: [...LOOPBACK, ...others] };
  }
  if (isIn(NOWHERE) || isIn(clusterNetworks)) return { kind: 'refuse', because: 'nowhere' };
  const isNames = address === AZURE && port === DNS_PORT;
  const isClosed =
    (policy.linkLocal === 'none' && isIn(LINK_LOCAL) && !isNames) ||
    (policy.host === 'none' && ownAddresses.has(address));
  return isClosed
    ? { kind: 'refuse', because: 'closed' }
    : { kind: 'connect', addresses: [address] };
}
