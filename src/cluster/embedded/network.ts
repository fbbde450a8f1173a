// Names and connections of the cluster, where somebody asks for them. Part of the composition root;
// the code is loaded when it is needed.
import type { EndpointSlice, Service } from '../../core/api/generated/types.ts';
import { pods } from '../../core/api/resources.ts';
import type { Clock } from '../../core/base/clock.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import type { InformerFactory } from '../../core/client/informer.ts';
import type { ZoneFollower } from '../net/dns/cluster-dns.ts';
import type { Forwarder } from '../net/dns/forwarder.ts';
import type { DnsListener, DnsServer } from '../net/dns/server.ts';
import type { DnsSettings } from '../node/plan/pod-dns.ts';
import {
  DNS_SERVICE_ADDRESS,
  KUBERNETES_SERVICE_ADDRESS,
} from '../node/runtime/cluster-network.ts';
import type { PolicyEnforcer, PolicyFeeder } from '../net/policy/policy-feeder.ts';
import type { TrafficFollower } from '../net/services/traffic-feeder.ts';
import type { Layout } from './layout.ts';

export const CLUSTER_DOMAIN = 'cluster.local';

export interface ClusterNetworkOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controllers: ReadonlySet<string>;
  readonly dns: {
    readonly listeners: readonly DnsListener[];
    readonly forwarder: Forwarder | undefined;
    /** What pods have in their resolv.conf. */
    readonly podAddress: string;
    /** What pods know as the machine; by default they are in its network. */
    readonly hostAddress?: string;
    /** Answers the pods' queries while the server is down. It is started with the first pod. */
    readonly follower?: ZoneFollower & { want(): void };
    /** Resolver settings of pods that look up names as the machine does; default: its file. */
    readonly machine?: () => DnsSettings;
  };
  /** What a file says of the cluster. */
  readonly layout?: Layout | undefined;
  /** Carries connections to Services; absent: nobody does. */
  readonly traffic?: TrafficFollower | undefined;
  /** Enforces NetworkPolicies, or knows why not; absent: no pods run. */
  readonly policies?: PolicyEnforcer | undefined;
}

/** DNS, where it is asked for. */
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

/** Connections to Services, where somebody carries them. */
export async function createTraffic(
  { traffic: follower, layout }: ClusterNetworkOptions,
  context: ControllerContext,
): Promise<Runnable | undefined> {
  if (!follower) return undefined;
  const { createServiceTraffic } = await import('../net/services/service-traffic.ts');
  const served = [KUBERNETES_SERVICE_ADDRESS, DNS_SERVICE_ADDRESS];
  return createServiceTraffic(context, { served, follower, portMappings: layout?.ports });
}

/** NetworkPolicies, where pods run. */
export async function createPolicies(
  { policies: enforcer }: ClusterNetworkOptions,
  context: ControllerContext,
): Promise<PolicyFeeder | undefined> {
  if (!enforcer) return undefined;
  const { createPolicyFeeder } = await import('../net/policy/policy-feeder.ts');
  return createPolicyFeeder(context, { enforcer, dnsAddress: DNS_SERVICE_ADDRESS });
}

/** The cluster's DNS under its usual name, by which configurations of nginx and others ask it. */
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
