// The interface between the link controller and the tunnels that carry the traffic.
import type { Duplex } from 'node:stream';
import type { LinkTunnel, TunnelState } from '../../../core/api/multicluster/link-tunnel.ts';
import type { Flow } from '../../net/transport/flow.ts';

/** `unknown`: it is nothing that is exported. `stopped`: by a NetworkPolicy. */
export type Admission = 'admitted' | 'unknown' | 'stopped';

export interface TunnelOptions {
  readonly settings: LinkTunnel;
  /** Of the last server, for the ports. */
  readonly last: TunnelState | undefined;
  /** Where this cluster's API is reached from this process. */
  readonly api: { readonly host: string; readonly port: number };
  /** What is sent to the other cluster, as JSON. */
  readonly news: () => unknown;
  readonly onNews: (news: unknown) => void;
  readonly onState: () => void;
  /** Of what the other cluster asks for. */
  readonly admit: (flow: Flow) => Admission;
}

export interface Tunnel {
  readonly state: TunnelState;
  /** The other cluster's news come in. */
  readonly isHeard: boolean;
  /** `news()` has changed. */
  announce(): void;
  /** To a pod of the other cluster, or to its API. Throws errors with the codes of Node.js. */
  open(flow: Flow | 'api'): Promise<Duplex>;
  close(): void;
}

export interface LinkCarrier {
  /** Undefined: pods have no network of their own, and a tunnel leads to the API only. */
  readonly podNetwork: string | undefined;
  /** The networks in which pods of other clusters are known here. */
  setLinked(networks: readonly string[]): void;
  openTunnel(options: TunnelOptions): Tunnel;
  /** Takes what pods send there from now on. The result ends that. */
  takeFlows(open: (flow: Flow) => Promise<Duplex>): () => void;
}
