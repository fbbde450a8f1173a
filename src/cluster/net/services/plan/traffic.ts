// Where connections to Services and to ports of the machine go, as plain data: the kernel and the
// proxy receive the same plan.

export interface Target {
  readonly address: string;
  readonly port: number;
}

/** What is asked for at some addresses, by one protocol. */
export interface PortTraffic {
  /** `default/web/http`: clients are remembered by it, at whatever address they ask. */
  readonly name: string;
  readonly protocol: 'tcp' | 'udp';
  /** Where it is asked for in the cluster; at addresses of loopback by programs of its nodes. */
  readonly inside: readonly Target[];
  /** Where it is asked for on the machine: addresses of its loopback. */
  readonly outside: readonly Target[];
  /** Each of them may be chosen; with none the connection is refused. */
  readonly targets: readonly Target[];
  /**
   * Only targets on the client's node may be chosen. They are listed by the clients' network, and
   * the first match counts. A client without a match gets no answer while there are targets
   * elsewhere.
   */
  readonly near?: readonly { readonly from: string; readonly targets: readonly Target[] }[];
  /** A client that comes again within this time gets the same target. */
  readonly affinitySeconds?: number;
}

/** All that is due to one object, a Service or a pod. */
export interface Traffic {
  /** Addresses that nobody has: what is not carried is refused there. */
  readonly virtual: readonly string[];
  readonly ports: readonly PortTraffic[];
}

export const NO_TRAFFIC: Traffic = { virtual: [], ports: [] };

/** Whoever may be chosen by somebody, each once. */
export function everyTarget({ targets, near = [] }: PortTraffic): Target[] {
  const all = [...targets, ...near.flatMap((own) => own.targets)];
  return [...new Map(all.map((target) => [`${target.address} ${target.port}`, target])).values()];
}
