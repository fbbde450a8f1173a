// The pods' egress, which runs in the host's network. It receives the pods' packets, applies the
// access policy, and opens the sockets that carry the traffic.
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import type { Server, Socket } from 'node:net';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { Random } from '../../../core/base/random.ts';
import {
  createServiceProxy,
  type ServiceProxy,
  type ServiceProxyOptions,
} from '../services/service-proxy.ts';
import { dialFirst } from '../transport/dial.ts';
import { createEgressListeners } from './egress-listeners.ts';
import { LinkedEgress } from './linked-egress.ts';
import { openVxlanSocket, type VxlanAddresses } from './packet-socket.ts';
import { isSyn } from './packet.ts';
import {
  decideEgressAccess,
  type EgressAccessPolicy,
  type EgressAccessSnapshot,
  type AccessDecision,
  type Destination,
} from './plan/access.ts';
import { createTcpGateway } from './tcp-gateway.ts';
import { createUdpGateway } from './udp-gateway.ts';

export interface EgressOptions extends Pick<
  ServiceProxyOptions,
  'report' | 'nodeSockets' | 'isOfNode'
> {
  readonly clock: Clock;
  readonly random: Random;
  readonly policy: EgressAccessPolicy;
  readonly hostAddress: string;
  readonly clusterNetworks: readonly string[];
  readonly wire: VxlanAddresses;
  /** The bound UDP socket at this end of the VXLAN tunnel. */
  readonly wireSocket: UdpSocket;
  /** Addresses of the machine's interfaces now. */
  readonly ownAddresses: () => string[];
  /** Listens in the pods' network. */
  readonly listen: (port: number) => Promise<Server>;
  /** Connects in the cluster; throws Node's error. */
  readonly lead: (target: Destination) => Promise<Socket>;
  /** Connections to the pods of linked clusters. */
  readonly links: {
    readonly isLinked: (address: string) => boolean;
    /** The source address for traffic from programs on the host. */
    readonly nodeAddress: string;
    readonly dialLinkListener: () => Promise<Socket>;
  };
  /**
   * Handles a connection to an address that this process serves. Returns false for other addresses.
   */
  readonly takes: (pod: Socket) => boolean;
}

export interface Egress {
  readonly services: Pick<ServiceProxy, 'serve' | 'redirect' | 'connect' | 'setCarrier'>;
  /** Listens on `port` in advance, instead of on the first connection. */
  readonly listen: (port: number) => Promise<void>;
  /** Sets the access policy, which also applies to open connections. */
  allow(policy: EgressAccessPolicy): void;
  /** The number of open flows. */
  readonly size: { readonly tcp: number; readonly udp: number };
  /** Stops accepting connections, and resolves when the last connection has ended. */
  retire(): Promise<void>;
}

/**
 * How long interface addresses are cached. They rarely change, and listing them costs more than a
 * connection.
 */
const ADDRESSES_MS = 1000;

export function openEgress(options: EgressOptions): Egress {
  const { clock } = options;
  let { policy } = options;
  const ownAddresses = remembered(options);
  const snapshot = (): EgressAccessSnapshot => ({
    ...options,
    policy,
    ownAddresses: ownAddresses(),
  });
  const decide = (destination: Destination): AccessDecision =>
    decideEgressAccess(destination, snapshot());
  const wire = openVxlanSocket(options.wireSocket, options.wire, (packet) => {
    if (packet.protocol === 'tcp') {
      if (isSyn(packet)) tcp.onFirst(packet);
    } else if (isLinked(packet.destination)) linked.onDatagram(packet);
    else if (!services.takes(packet)) udp.onDatagram(packet);
  });
  const { hostAddress: address, links } = options;
  const linked = new LinkedEgress({ ...links, clock, wire });
  const { isLinked } = links;
  const lead = (target: Destination, source = links.nodeAddress) =>
    isLinked(target.address)
      ? linked.connect({ ...target, protocol: 'tcp', source })
      : options.lead(target);
  const services = createServiceProxy({ ...options, wire, address, connect: lead });
  const listeners = createEgressListeners({
    open: (port) => options.listen(port),
    accept: (pod) => options.takes(pod) || tcp.accept(pod),
  });
  const tcp = createTcpGateway({
    wire,
    clock,
    decide: (destination, client) =>
      isLinked(destination.address)
        ? { kind: 'lead', target: destination }
        : (services.decide(destination, client) ?? decide(destination)),
    connect: (addresses, port) => connectOutside(addresses, port, () => policy),
    lead,
    listen: listeners.listen,
  });
  const udp = createUdpGateway({ wire, clock, decide, createSocket: () => createSocket('udp4') });
  return {
    services,
    listen: listeners.listen,
    allow(next) {
      policy = next;
      tcp.review();
      udp.review();
    },
    get size() {
      return { tcp: tcp.size + services.size, udp: udp.size };
    },
    async retire() {
      wire.close();
      listeners.stop();
      udp.stop();
      linked.stop();
      await Promise.all([tcp.retire(), services.retire()]);
    },
  };
}

async function connectOutside(
  addresses: readonly string[],
  port: number,
  policy: () => EgressAccessPolicy,
): Promise<Socket> {
  const socket = await dialFirst(addresses, port);
  // Catches host addresses that the cached list lacks: new ones, and those that are local only by a
  // route.
  const isOwn = socket.remoteAddress === socket.localAddress;
  if (policy().host === 'all' || !isOwn) return socket;
  socket.destroy();
  throw Object.assign(new Error('pods are not allowed to connect to the host'), { code: 'EACCES' });
}

function remembered({ clock, ownAddresses }: EgressOptions): () => ReadonlySet<string> {
  let known: ReadonlySet<string> = new Set();
  let readMs = -Infinity;
  return () => {
    const nowMs = monotonicMs(clock);
    if (Math.abs(nowMs - readMs) > ADDRESSES_MS) {
      known = new Set(ownAddresses());
      readMs = nowMs;
    }
    return known;
  };
}
