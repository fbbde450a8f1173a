// The core of the network process, which combines egress, the cluster's DNS and the host's DNS.
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { connect, type Socket } from 'node:net';
import { networkInterfaces } from 'node:os';
import { inNetwork, isLoopback } from '../../../core/api/meta/ip-address.ts';
import { NAT_NETWORK } from '../../../core/api/multicluster/stand-ins.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { systemRandom } from '../../../core/base/random.ts';
import type { MachineDns, NetworkConfig } from '../../net/control-channel.ts';
import { createForwarder, type Forwarder, type Resolver } from '../../net/dns/forwarder.ts';
import { hostsFileRecords } from '../../net/dns/machine-names.ts';
import { withHostsFile } from '../../net/dns/machine-resolver.ts';
import type { DnsRecord } from '../../net/dns/plan/record.ts';
import type { ResolveOptions } from '../../net/dns/resolve.ts';
import { answerConnection, answerDatagrams } from '../../net/dns/server.ts';
import { Zone } from '../../net/dns/zone.ts';
import { openEgress } from '../../net/egress/egress.ts';
import type { ListenerSockets } from '../../net/services/listener-sockets.ts';
import type { ServiceProxy, ServiceProxyOptions } from '../../net/services/service-proxy.ts';
import { createSocksDialer } from '../../net/services/socks-dialer.ts';
import { LINK_LISTENER } from '../../net/transport/flow.ts';
import { acceptForRelay } from '../../net/transport/relay.ts';
import { hostDns } from '../../node/host-files.ts';
import { parseResolvConf } from '../../node/plan/pod-dns.ts';
import { DNS_SERVICE_ADDRESS, EGRESS_ADDRESS } from '../../node/runtime/cluster-network.ts';
import { commandRunner } from '../../node/runtime/command-runner.ts';
import {
  clusterAddressPlan,
  enterClusterNamespace,
} from '../../node/runtime/sandbox/cluster-namespace.ts';
import {
  routeToEgress,
  EGRESS_NAMESPACE,
  VXLAN_SETTINGS,
} from '../../node/runtime/sandbox/egress-namespace.ts';
import {
  namespaceSockets,
  type NamespaceSocketsOptions,
} from '../../node/runtime/sandbox/namespace-sockets.ts';
import { podDialers } from '../../node/runtime/sandbox/pod-dialer.ts';
import { findStranger } from './connection-owner.ts';
import { cachedFileReader, RESOLV_CONF } from './machine-files.ts';

export interface NetworkService extends Pick<ServiceProxy, 'redirect' | 'setCarrier'> {
  /** Applies a new configuration, and resolves once it is in effect. */
  serve(orders: NetworkConfig): Promise<MachineDns>;
  /** Replaces the DNS records that belong to `owner`. */
  rename(owner: string, records: readonly DnsRecord[]): void;
  /** Sets the CIDRs at which pods of linked clusters are reached. */
  setLinked(networks: readonly string[]): void;
  /** Leaves the sockets to a successor; resolves when the last connection has ended. */
  retire(): Promise<void>;
}

/** The owner name under which the SOCKS port is reported. */
const SOCKS = 'SOCKS';
/** The cluster's network namespace, as a program inside it refers to it. */
const OWN_NAMESPACE = '/proc/self/ns/net';
const DNS_PORT = 53;
const HTTPS_PORT = 443;
const HOSTS = '/etc/hosts';
/** The resolver library's default when no nameserver is configured. */
const LOCAL_RESOLVER = '127.0.0.1';

/** The host's current search domains and resolver options. */
export function machineDns(): MachineDns {
  const { searches, options } = hostDns(RESOLV_CONF);
  return { searches, options };
}

/**
 * Opens egress and DNS for a cluster. `runtimeDir` records which process holds the cluster
 * namespace open. Throws OrdinalError.
 */
export async function openNetworkService(
  runtimeDir: string,
  orders: NetworkConfig,
  report: ServiceProxyOptions['report'],
): Promise<NetworkService> {
  const enter = enterClusterNamespace(runtimeDir);
  if (!enter)
    throw new OrdinalError('ORD_WAY_OUT', 'the network namespace of the cluster does not exist');
  const plan = clusterAddressPlan(runtimeDir);
  const runner = commandRunner(enter);
  const inCluster = { runner, clock: systemClock };
  const sockets = namespaceSockets({ ...inCluster, namespace: EGRESS_NAMESPACE });
  const dialers = podDialers(inCluster);
  const [dnsSocket, wireSocket] = await Promise.all([
    sockets.bind(DNS_SERVICE_ADDRESS, DNS_PORT),
    sockets.bind(EGRESS_ADDRESS, VXLAN_SETTINGS.port),
  ]);
  let zone = zoneOf(orders);
  const resolving = resolvingBy(() => zone, orders.domain);
  answerDatagrams(dnsSocket, resolving);
  const links = linksBy(dialers, plan.gateway);
  const egress = openEgress({
    clock: systemClock,
    random: systemRandom,
    policy: orders.policy,
    hostAddress: EGRESS_ADDRESS,
    clusterNetworks: plan.clusterNetworks,
    wire: { ...VXLAN_SETTINGS, address: plan.gateway },
    wireSocket,
    ownAddresses: machineAddresses,
    listen: (port) => sockets.listen(port),
    // Wraps the socket immediately, before Node.js reads from it as an ordinary stream.
    lead: async ({ address, port }) =>
      acceptForRelay(await dialers.dial(OWN_NAMESPACE, port, address)),
    links,
    nodeSockets: socketsOfNodes(inCluster),
    isOfNode: (address) => plan.isNodeAddress(address) || isLoopback(address),
    report,
    takes: (pod) => takesQuestions(pod, resolving),
  });
  // HTTPS is opened in advance, because most egress uses it and the first listen is slow.
  await Promise.all([egress.listen(DNS_PORT), egress.listen(HTTPS_PORT)]);
  const socks = createSocksDialer({
    zone: () => zone,
    isInside: (address) => plan.isClusterAddress(address) || links.isLinked(address),
    services: egress.services,
    hostAddress: EGRESS_ADDRESS,
    isOfOwner: async (client) => !(await findStranger(client)),
    onError: (error) => report(SOCKS, [error.message]),
  });
  return {
    async serve(next) {
      zone = zoneOf(next);
      egress.allow(next.policy);
      egress.services.serve(next.traffic);
      socks.listen(next.socksPort);
      await routeToEgress(runner, { packets: true, names: true });
      return machineDns();
    },
    redirect: (owner, traffic) => egress.services.redirect(owner, traffic),
    setCarrier: (isKernel) => egress.services.setCarrier(isKernel),
    setLinked: links.set,
    rename: (owner, records) => zone.replace(owner, records),
    async retire() {
      dnsSocket.close();
      socks.listen(0);
      await egress.retire();
    },
  };
}

function resolvingBy(zone: () => Zone, domain: string): ResolveOptions {
  return {
    get zone() {
      return zone();
    },
    forwarder: machineResolver(domain),
    clock: systemClock,
  };
}

function linksBy(dialers: ReturnType<typeof podDialers>, nodeAddress: string) {
  let networks = [NAT_NETWORK];
  return {
    nodeAddress,
    dialLinkListener: () => dialers.dial(OWN_NAMESPACE, LINK_LISTENER.port, LINK_LISTENER.address),
    isLinked: (address: string) => networks.some((network) => inNetwork(address, network)),
    set: (linked: readonly string[]) => void (networks = [NAT_NETWORK, ...linked]),
  };
}

function socketsOfNodes(options: Omit<NamespaceSocketsOptions, 'namespace'>): ListenerSockets {
  const sockets = namespaceSockets({ ...options, namespace: OWN_NAMESPACE });
  return {
    listen: ({ address, port }) => sockets.listen(port, address),
    bind: ({ address, port }) => sockets.bind(address, port),
  };
}

function zoneOf({ domain, names }: NetworkConfig): Zone {
  const zone = new Zone(domain);
  for (const [owner, records] of names) zone.replace(owner, records);
  return zone;
}

/** Serves a TCP connection if it is addressed to the cluster's DNS. */
function takesQuestions(pod: Socket, resolving: ResolveOptions): boolean {
  if (pod.localAddress !== DNS_SERVICE_ADDRESS || pod.localPort !== DNS_PORT) return false;
  answerConnection(pod, resolving);
  pod.resume();
  return true;
}

function machineResolver(domain: string): Forwarder {
  const resolvers = cachedFileReader(RESOLV_CONF, (text): Resolver[] => {
    const { nameservers } = parseResolvConf(text);
    const addresses = nameservers.length === 0 ? [LOCAL_RESOLVER] : nameservers;
    return addresses.map((address) => ({ address, port: DNS_PORT }));
  });
  const hosts = cachedFileReader(HOSTS, (text) => {
    const zone = new Zone('hosts.invalid');
    zone.replace(HOSTS, hostsFileRecords(text, { hostAddress: EGRESS_ADDRESS, domain }));
    return zone;
  });
  const forwarder = createForwarder({
    socket: datagrams('udp4'),
    socket6: datagrams('udp6'),
    resolvers,
    connect: ({ address: host, port }) => connected(host, port),
    clock: systemClock,
    random: systemRandom,
  });
  return withHostsFile(forwarder, hosts);
}

/** The socket binds on the first query, so a host without IPv6 fails only for IPv6 resolvers. */
function datagrams(type: 'udp4' | 'udp6'): UdpSocket {
  return createSocket(type).on('error', () => {});
}

function connected(host: string, port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    socket.once('error', reject);
    socket.once('connect', () => resolve(socket));
  });
}

function machineAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((all = []) =>
    all.map(({ address }) => address),
  );
}
