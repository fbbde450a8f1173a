// The traffic plan, which describes as plain data where connections to Services and host ports are
// routed. The kernel rules and the userspace proxy use the same plan.

export interface TargetEndpoint {
  readonly address: string;
  readonly port: number;
}

/** The frontends and endpoints of one port and protocol. */
export interface PortTraffic {
  /** The session affinity key, such as `default/web/http`, which all frontends share. */
  readonly name: string;
  readonly protocol: 'tcp' | 'udp';
  /** The frontends inside the cluster. Loopback addresses serve programs on the nodes. */
  readonly inside: readonly TargetEndpoint[];
  /** The frontends on the host's loopback interface. */
  readonly outside: readonly TargetEndpoint[];
  /** The endpoints. If there are none, connections are refused. */
  readonly targets: readonly TargetEndpoint[];
  /**
   * Restricts clients to the endpoints on their own node. The entries are keyed by the clients'
   * network, and the first match counts. If a client matches no entry but endpoints exist
   * elsewhere, its traffic is dropped.
   */
  readonly near?: readonly { readonly from: string; readonly targets: readonly TargetEndpoint[] }[];
  /** A client that comes again within this time gets the same target. */
  readonly affinitySeconds?: number;
}

/** The traffic plan of one Service or pod. */
export interface TrafficPlan {
  /** Virtual IPs, at which traffic that matches no port is refused. */
  readonly virtual: readonly string[];
  readonly ports: readonly PortTraffic[];
}

export const NO_TRAFFIC: TrafficPlan = { virtual: [], ports: [] };

/** All endpoints that any client may be routed to, without duplicates. */
export function allEndpointsOf({ targets, near = [] }: PortTraffic): TargetEndpoint[] {
  const all = [...targets, ...near.flatMap((own) => own.targets)];
  return [...new Map(all.map((target) => [`${target.address} ${target.port}`, target])).values()];
}
