// The options that a server receives from the program that starts it.
import type { RuleContext } from '../../../core/api/kind-rules.ts';
import type { OutsideDialer } from '../../apiserver/dialers.ts';
import type { ListenAddress } from '../../apiserver/server.ts';
import type { NodeMonitorPeriods } from '../../controllers/nodelifecycle/nodelifecycle-controller.ts';
import type { Resolver } from '../../net/dns/forwarder.ts';
import type { DnsListener } from '../../net/dns/server.ts';
import type { HttpSettings } from '../../embedded/http-routing.ts';
import type { Layout } from '../../embedded/layout.ts';
import type { ListenerSockets } from '../../net/services/listener-sockets.ts';
import type { MachineDns } from '../../net/control-channel.ts';
import type { AccessPolicy, Access } from '../../net/egress/plan/access.ts';
import type { ImageChannel } from '../../node/image/image-messages.ts';
import type { KubeletSettings } from '../../node/kubelet.ts';
import type { SandboxAbilities } from '../../node/runtime/sandbox/probe-sandbox.ts';
import type { Ownership } from '../directory/directory-owner.ts';

/** How pods are run; what the launcher found is passed on to the server in the namespace. */
export type RuntimeChoice =
  | { readonly name: 'none' }
  | { readonly name: 'process' }
  | { readonly name: 'sandbox'; readonly abilities: SandboxAbilities };

/**
 * Everything the server needs to know, as plain data: it crosses from the launcher by environment.
 */
export interface ServeOptions {
  readonly dataDir: string;
  /** Of cluster, user and context in the kubeconfig. */
  readonly name: string;
  /** By which the data directory is this server's. */
  readonly ownership: Ownership;
  /** What `up` was called with, for the record. */
  readonly called: Readonly<Record<string, unknown>>;
  readonly durability: 'disk' | 'memory';
  /** The path that is printed for the user; the server itself writes that of the data directory. */
  readonly kubeconfig: string;
  readonly nodes: number;
  readonly runtime: RuntimeChoice;
  /** `host`: containers have the programs of this machine only. */
  readonly images: 'registry' | 'strict' | 'host';
  readonly controllers: string;
  readonly nodeMonitor: NodeMonitorPeriods;
  readonly kubelet: KubeletSettings;
  readonly featureGates: Readonly<Record<string, boolean>>;
  readonly emulatedVersion: RuleContext['emulatedVersion'];
  /** Absolute path of the audit log; absent: there is none. */
  readonly auditLog: string | undefined;
  /** Absolute path of the audit policy; absent: everything, without bodies. */
  readonly auditPolicy: string | undefined;
  readonly listen: ListenAddress;
  readonly dnsListen: DnsListener;
  /** A UDP socket of the host's network namespace, to ask its resolvers. */
  readonly forwardFd: number | undefined;
  readonly resolvers: readonly Resolver[];
  /** Absolute path of CAs that are trusted besides those of Node.js. */
  readonly moreAuthorities: string | undefined;
  /** The user who called sudo to start it may ask it to stop: see stop-request.ts. */
  readonly isOfSudo: boolean;
  /** What pods reach beside the cluster and other networks. */
  readonly access: AccessPolicy;
  /** Whether pods may connect to the local registry, and so push to it. */
  readonly registryAccess: Access;
  /** On the machine's loopback; 0: none. */
  readonly socksPort: number;
  /** Ports of Ingresses and Gateways. */
  readonly http: Pick<HttpSettings, 'asked' | 'takenPorts'>;
  readonly layout: Layout | undefined;
  /** A listening socket of the machine's loopback; absent: there is no registry. */
  readonly registryFd?: number | undefined;
  /** How the machine looks up names, for pods that are to do the same. */
  readonly machineDns: MachineDns;
}

/** The machine's network, for a server that lives in the cluster's. */
export interface Outside {
  readonly dial: OutsideDialer;
  readonly listen: ListenerSockets['listen'];
  /** Has the network process started there. */
  startNetworkProcess(): void;
  /** To a program that pulls images there. */
  images(): ImageChannel;
}
