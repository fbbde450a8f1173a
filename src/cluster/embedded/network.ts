// Sets up the optional DNS, Service proxying and NetworkPolicies. Part of the composition root; the
// code is loaded when it is needed.
import type { EndpointSlice, Service } from '../../core/api/generated/types.ts';
import { pods } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import type { InformerFactory } from '../../core/client/informer.ts';
import type { ZoneMirror } from '../net/dns/cluster-dns.ts';
import type { Forwarder } from '../net/dns/forwarder.ts';
import type { DnsListener, DnsServer } from '../net/dns/server.ts';
import type {
  PolicyEnforcer,
  NetworkPolicyController,
} from '../net/policy/network-policy-controller.ts';
import type { TrafficSubscriber } from '../net/services/traffic-feeder.ts';
import type { DnsSettings } from '../node/plan/pod-dns.ts';
import {
  DNS_SERVICE_ADDRESS,
  KUBERNETES_SERVICE_ADDRESS,
} from '../node/runtime/cluster-network.ts';
import type { ClusterLayout } from './layout.ts';

export const CLUSTER_DOMAIN = 'cluster.local';

export interface ClusterNetworkOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controllers: ReadonlySet<string>;
  readonly dns: {
    readonly listeners: readonly DnsListener[];
    readonly forwarder: Forwarder | undefined;
    /** The nameserver address in the pods' resolv.conf. */
    readonly podAddress: string;
    /** The address at which pods reach the host. By default they share its network. */
    readonly hostAddress?: string;
    /**
     * Answers the pods' DNS queries while the server is down. This follower starts when the first
     * pod does.
     */
    readonly follower?: ZoneMirror & { want(): void };
    /** Resolver settings for pods that use the host's DNS. Defaults to the host's resolv.conf. */
    readonly machine?: () => DnsSettings;
  };
  /** The settings from the cluster's configuration file. */
  readonly layout?: ClusterLayout | undefined;
  /** Proxies connections to Services. Without it, they are not proxied. */
  readonly traffic?: TrafficSubscriber | undefined;
  /** Enforces NetworkPolicies, or reports why it cannot. Absent if no pods run. */
  readonly policies?: PolicyEnforcer | undefined;
}

/** Creates the DNS server, if DNS is enabled. */
export async function createDns(
  { dns, clock, logger, controllers }: ClusterNetworkOptions,
  { informers, filled }: { informers: InformerFactory; filled: Promise<void> },
): Promise<DnsServer | undefined> {
  if (dns.listeners.length === 0) return undefined;
  const { createClusterDns } = await import('../net/dns/cluster-dns.ts');
  const { listeners, forwarder, follower, hostAddress = '127.0.0.1' } = dns;
  if (follower) informers.informer(pods).addEventHandler({ add: () => follower.want() });
  return createClusterDns({
    hostAddress,
    follower,
    informers,
    filled,
    domain: CLUSTER_DOMAIN,
    hasImports: controllers.has('serviceimport'),
    listeners,
    forwarder,
    clock,
    logger,
  });
}

/** Creates the Service proxy, if the cluster has a backend for it. */
export async function createServiceProxying(
  { traffic: follower, layout }: ClusterNetworkOptions,
  context: ControllerContext,
): Promise<Runnable | undefined> {
  if (!follower) return undefined;
  const { createServiceTraffic } = await import('../net/services/service-traffic.ts');
  const served = [KUBERNETES_SERVICE_ADDRESS, DNS_SERVICE_ADDRESS];
  return createServiceTraffic(context, { served, follower, portMappings: layout?.ports });
}

/** Sets up NetworkPolicy enforcement, if the cluster runs pods. */
export async function createNetworkPolicyEnforcement(
  { policies: enforcer }: ClusterNetworkOptions,
  context: ControllerContext,
): Promise<NetworkPolicyController | undefined> {
  if (!enforcer) return undefined;
  const { createNetworkPolicyController } =
    await import('../net/policy/network-policy-controller.ts');
  return createNetworkPolicyController(context, { enforcer, dnsAddress: DNS_SERVICE_ADDRESS });
}

/**
 * The `kube-dns` Service, which configurations of nginx and other programs name as their resolver.
 */
export function dnsObjects(): { service: Service; slice: EndpointSlice } {
  const metadata = { name: 'kube-dns', namespace: 'kube-system' };
  const ports = [
    { name: 'dns', port: 53, protocol: 'UDP' },
    { name: 'dns-tcp', port: 53, protocol: 'TCP' },
  ];
  const addresses = [DNS_SERVICE_ADDRESS];
  const families = { ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' };
  return {
    service: {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { ...metadata, labels: { 'k8s-app': 'kube-dns' } },
      spec: { clusterIP: DNS_SERVICE_ADDRESS, clusterIPs: addresses, ...families, ports },
    },
    slice: {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { ...metadata, labels: { 'kubernetes.io/service-name': metadata.name } },
      addressType: 'IPv4',
      endpoints: [{ addresses, conditions: { ready: true } }],
      ports,
    },
  };
}
