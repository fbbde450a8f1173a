// Decides where a pod's TCP or UDP traffic to an external destination goes. A pure function of the
// access options and the host's addresses.
import { isIpv4Loopback, inNetwork, isDottedIpv4 } from '../../../../core/api/meta/ip-address.ts';

export type EgressAccessLevel = 'all' | 'none';

/** The access options, which may change while connections are open. */
export interface EgressAccessPolicy {
  /** `--host-access`: access to the host itself, at any of its addresses. */
  readonly host: EgressAccessLevel;
  /**
   * `--link-local-access`: access to link-local addresses, where cloud metadata services expose a
   * machine's credentials.
   */
  readonly linkLocal: EgressAccessLevel;
  /** `--registry-access none`: a port of the machine that is closed even if the others are open. */
  readonly closedPort?: number | undefined;
}

export interface EgressAccessSnapshot {
  readonly policy: EgressAccessPolicy;
  /** The virtual address at which pods reach the host. */
  readonly hostAddress: string;
  /**
   * The cluster's CIDRs, such as `10.244.0.0/16`. Traffic to an existing address in these networks
   * never passes through egress.
   */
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
  /** `closed`: an option forbids the destination. `nowhere`: the address is not routable. */
  | { readonly kind: 'refuse'; readonly because: 'closed' | 'nowhere' };

export type EgressDecision =
  | AccessDecision
  /** Forward to an endpoint of a Service. */
  | { readonly kind: 'lead'; readonly target: Destination }
  /** The Service has no endpoint. */
  | { readonly kind: 'refuse'; readonly because: 'nobody' };

/** "This network", loopback, multicast, and reserved and broadcast addresses. */
const NOWHERE = ['0.0.0.0/8', '127.0.0.0/8', '224.0.0.0/4', '240.0.0.0/4'];
/** The link-local range, and the metadata addresses that Alibaba Cloud and Azure use outside it. */
const LINK_LOCAL = ['169.254.0.0/16', '100.100.100.200/32', '168.63.129.16/32'];
/** Azure also serves DNS at this address, which pods may query. */
const AZURE = '168.63.129.16';
const DNS_PORT = 53;
const LOOPBACK = ['127.0.0.1', '::1'];

export function decideEgressAccess(
  { address, port }: Destination,
  snapshot: EgressAccessSnapshot,
): AccessDecision {
  const { policy, hostAddress, clusterNetworks, ownAddresses } = snapshot;
  const isIn = (networks: readonly string[]) =>
    networks.some((network) => inNetwork(address, network));
  if (address === hostAddress) {
    if (policy.host === 'none' || port === policy.closedPort)
      return { kind: 'refuse', because: 'closed' };
    // Tries loopback first and then the other host addresses, because a program may listen on only
    // one of them.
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
