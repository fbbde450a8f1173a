// The options that a server receives from the program that starts it.
import type { RuleContext } from '../../../core/api/kind-rules.ts';
import type { OutsideDialer } from '../../apiserver/dialers.ts';
import type { ListenAddress } from '../../apiserver/server.ts';
import type { NodeMonitorPeriods } from '../../controllers/nodelifecycle/nodelifecycle-controller.ts';
import type { HttpSettings } from '../../embedded/http-routing.ts';
import type { ClusterLayout } from '../../embedded/layout.ts';
import type { MachineDns } from '../../net/control-channel.ts';
import type { Resolver } from '../../net/dns/forwarder.ts';
import type { DnsListener } from '../../net/dns/server.ts';
import type { EgressAccessPolicy, EgressAccessLevel } from '../../net/egress/plan/access.ts';
import type { ListenerSockets } from '../../net/services/listener-sockets.ts';
import type { ImageChannel } from '../../node/image/image-messages.ts';
import type { KubeletSettings } from '../../node/kubelet.ts';
import type { SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import type { Ownership } from '../directory/directory-owner.ts';
import type { findStranger } from '../network/connection-owner.ts';

/** The container runtime that the launcher chose, which it passes to the server. */
export type RuntimeChoice =
  | { readonly name: 'none' }
  | { readonly name: 'process' }
  | { readonly name: 'sandbox'; readonly abilities: SandboxAbilities };

/**
 * The server's options. They are plain data, because the launcher passes them in the environment.
 */
export interface ServeOptions {
  readonly dataDir: string;
  /** The name of the cluster, user and context in the kubeconfig. */
  readonly name: string;
  /** The server's ownership of the data directory. */
  readonly ownership: Ownership;
  /** The options of `up`, to be stored in the server record. */
  readonly called: Readonly<Record<string, unknown>>;
  readonly durability: 'disk' | 'memory';
  /**
   * The kubeconfig path to print. The server itself writes only the data directory's kubeconfig.
   */
  readonly kubeconfig: string;
  readonly nodes: number;
  readonly runtime: RuntimeChoice;
  /** Where containers get their programs. With `host`, they use only this machine's programs. */
  readonly images: 'registry' | 'strict' | 'host';
  readonly controllers: string;
  readonly nodeMonitor: NodeMonitorPeriods;
  readonly kubelet: KubeletSettings;
  readonly featureGates: Readonly<Record<string, boolean>>;
  readonly emulatedVersion: RuleContext['emulatedVersion'];
  /** Absolute path of the audit log; absent: there is none. */
  readonly auditLog: string | undefined;
  /**
   * The absolute path of the audit policy. Without a policy, all requests are logged without their
   * bodies.
   */
  readonly auditPolicy: string | undefined;
  readonly listen: ListenAddress;
  readonly dnsListen: DnsListener;
  /**
   * The descriptor of a UDP socket in the host's network namespace, for queries to the host's DNS
   * resolvers.
   */
  readonly forwardFd: number | undefined;
  readonly resolvers: readonly Resolver[];
  /** Absolute path of CAs that are trusted besides those of Node.js. */
  readonly moreAuthorities: string | undefined;
  /**
   * Whether the server was started with sudo. The sudo user may then ask it to stop: see
   * stop-request.ts.
   */
  readonly isOfSudo: boolean;
  /** Whether pods may reach the host and link-local addresses. */
  readonly access: EgressAccessPolicy;
  /** Whether pods may connect to the local registry, and so push to it. */
  readonly registryAccess: EgressAccessLevel;
  /** The SOCKS port on the host's loopback interface; 0 disables it. */
  readonly socksPort: number;
  /** Ports of Ingresses and Gateways. */
  readonly http: Pick<HttpSettings, 'asked' | 'takenPorts'>;
  readonly layout: ClusterLayout | undefined;
  /**
   * The descriptor of the registry's listening socket on the host's loopback interface. Absent if
   * there is no registry.
   */
  readonly registryFd?: number | undefined;
  /** The host's resolver settings, for pods that inherit them. */
  readonly machineDns: MachineDns;
}

/** Access to the host network for a server that runs in the cluster's network namespace. */
export interface HostNetworkAccess {
  readonly dial: OutsideDialer;
  readonly listen: ListenerSockets['listen'];
  /** Looks the client of a connection up in the host's namespaces. */
  readonly findStranger: typeof findStranger;
  /** Starts the network process in the host network. */
  startNetworkProcess(): void;
  /** A channel to the process that pulls images in the host network. */
  images(): ImageChannel;
}
