// The interface between the link controller and the tunnels that carry the traffic.
import type { Duplex } from 'node:stream';
import type { LinkTunnel, TunnelState } from '../../../core/api/multicluster/link-tunnel.ts';
import type { Flow } from '../../net/transport/flow.ts';

/** `unknown`: the target is not exported. `stopped`: a NetworkPolicy denies the flow. */
export type FlowAdmissionResult = 'admitted' | 'unknown' | 'stopped';

export interface TunnelOptions {
  readonly settings: LinkTunnel;
  /**
   * The tunnel state that was reported before this server restarted. The tunnel reuses its ports.
   */
  readonly last: TunnelState | undefined;
  /** The address at which this process reaches its own cluster's API server. */
  readonly api: { readonly host: string; readonly port: number };
  /** Returns the announcement that is sent to the other cluster as JSON. */
  readonly news: () => unknown;
  readonly onNews: (news: unknown) => void;
  readonly onState: () => void;
  /** Decides whether the other cluster may open a flow. */
  readonly admit: (flow: Flow) => FlowAdmissionResult;
}

export interface Tunnel {
  readonly state: TunnelState;
  /** True while the other cluster's announcements are being received. */
  readonly isHeard: boolean;
  /** Sends the current `news()` to the other cluster. Call it whenever that value changes. */
  announce(): void;
  /** Connects to a pod or the API of the other cluster. Throws errors with Node.js codes. */
  open(flow: Flow | 'api'): Promise<Duplex>;
  close(): void;
}

export interface LinkTransport {
  /**
   * The CIDR of the local pods. Undefined if pods have no network of their own, in which case a
   * tunnel carries only API connections.
   */
  readonly podNetwork: string | undefined;
  /** Sets the local CIDRs that represent the pods of linked clusters. */
  setLinked(networks: readonly string[]): void;
  openTunnel(options: TunnelOptions): Tunnel;
  /**
   * Passes each flow from a local pod to a linked network to `open`. Returns a function that stops
   * the forwarding.
   */
  takeFlows(open: (flow: Flow) => Promise<Duplex>): () => void;
}
