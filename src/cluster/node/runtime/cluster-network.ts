// The address plan of the cluster namespace, in one place.
import { firstTwoOctetsOf, USUAL_POD_NETWORK } from '../../../core/api/core/node/pod-network.ts';
import { inNetwork } from '../../../core/api/meta/ip-address.ts';
import { assert } from '../../../core/base/pure/assert.ts';

/** All pods of all nodes share one bridge. */
export const BRIDGE_NAME = 'ordinal0';
/**
 * The bridge's MAC is fixed. An automatic one changes when a pod leaves, and the other pods then
 * lose their gateway for 30 s.
 */
export const BRIDGE_MAC = '02:6f:72:64:00:01';
export const POD_NETWORK_PREFIX_LENGTH = 16;
export const SERVICE_NETWORK = '10.96.0.0/12';
/** ClusterIP of `kubernetes.default`; the server can listen on it. */
export const KUBERNETES_SERVICE_ADDRESS = '10.96.0.1';
/** ClusterIP of the cluster DNS; the server can listen on it. */
export const DNS_SERVICE_ADDRESS = '10.96.0.10';

/**
 * The cluster's gateway, at which pods reach the host. It is the last address of the Service
 * network and is never allocated to a Service.
 */
export const EGRESS_ADDRESS = '10.111.255.255';

/** Nodes and pods per node that fit in the plan. */
const NODES_MAX = 256;
export const POD_HOST_NUMBERS = { first: 2, last: 254 } as const;

/** The addresses that depend on the pod CIDR. */
export interface AddressPlan {
  readonly podNetwork: string;
  /** The bridge's own address: the pods' default gateway and the address of node 0. */
  readonly gateway: string;
  readonly clusterNetworks: readonly string[];
  /** True for the IPv4 address of a pod, node or Service. False for a host name. */
  readonly isClusterAddress: (address: string) => boolean;
  /** Address of node `nodeIndex` (0 to 255) on the bridge. */
  readonly nodeAddress: (nodeIndex: number) => string;
  readonly isNodeAddress: (address: string) => boolean;
  /** The pod CIDR of node `nodeIndex`. */
  readonly nodePodNetwork: (nodeIndex: number) => string;
  /** Address number `hostNumber` of the node's pod network. */
  readonly podAddress: (nodeIndex: number, hostNumber: number) => string;
}

export function addressPlan(podNetwork = USUAL_POD_NETWORK): AddressPlan {
  const prefix = firstTwoOctetsOf(podNetwork);
  const clusterNetworks = [podNetwork, SERVICE_NETWORK];
  const podAddress = (nodeIndex: number, hostNumber: number) => {
    assert(nodeIndex >= 0 && nodeIndex < NODES_MAX, `node index ${nodeIndex} fits the plan`);
    return `${prefix}${nodeIndex}.${hostNumber}`;
  };
  return {
    podNetwork,
    gateway: gatewayOf(podNetwork),
    clusterNetworks,
    isClusterAddress: (address) => clusterNetworks.some((network) => inNetwork(address, network)),
    nodeAddress: (nodeIndex) => podAddress(nodeIndex, 1),
    isNodeAddress: (address) => address.startsWith(prefix) && address.endsWith('.1'),
    nodePodNetwork: (nodeIndex) => `${podAddress(nodeIndex, 0)}/24`,
    podAddress,
  };
}

/** The gateway of the pod or node with this address. */
export const gatewayOf = (address: string): string => `${firstTwoOctetsOf(address)}0.1`;

/**
 * Derives the MAC from the IP address, so that ARP caches stay valid when the address is reused.
 */
export function macOfAddress(address: string): string {
  const hex = address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  return `0a:58:${hex.join(':')}`;
}
