// A userspace Service proxy for connections from the host's loopback interface, and for pods if
// `nft` is missing. It also listens on node addresses, because the kernel delivers their traffic
// locally.
import type { Socket } from 'node:net';
import type { Clock } from '../../../core/base/clock.ts';
import type { Random } from '../../../core/base/random.ts';
import type { VxlanSocket } from '../egress/packet-socket.ts';
import { datagramOf, udpHeader, icmpUnreachablePacket, type Packet } from '../egress/packet.ts';
import type { EgressDecision, Destination } from '../egress/plan/access.ts';
import { acceptForRelay, relay } from '../transport/relay.ts';
import { ClusterDatagrams } from './cluster-datagrams.ts';
import { machineSockets, type Datagram, type ListenerSockets } from './listener-sockets.ts';
import { allEndpointsOf, NO_TRAFFIC, type PortTraffic, type TrafficPlan } from './plan/traffic.ts';
import { PortListeners, type PortListenersOptions } from './port-listeners.ts';
import { ServiceTable } from './service-table.ts';
import type { TrafficByOwner } from './traffic-feeder.ts';

export interface ServiceProxyOptions extends Pick<PortListenersOptions, 'report'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly wire: Pick<VxlanSocket, 'send'>;
  /** The source address that pods see on datagrams. */
  readonly address: string;
  /** Connects in the cluster; throws Node's error. */
  readonly connect: (target: Destination) => Promise<Socket>;
  /** Opens sockets in the nodes' network namespace. */
  readonly nodeSockets: ListenerSockets;
  /** Whether the address belongs to a node. */
  readonly isOfNode: (address: string) => boolean;
}

export interface ServiceProxy {
  /** Replaces all routes. Open connections are kept. */
  serve(content: TrafficByOwner): void;
  redirect(owner: string, traffic: TrafficPlan): void;
  /** Sets whether the kernel carries the pods' traffic. By default it does. */
  setCarrier(isKernel: boolean): void;
  /** Routes a pod's connection. Returns undefined if the destination is not a Service. */
  decide(destination: Destination, client: string): EgressDecision | undefined;
  /** Connects a host program to a Service or pod; throws Node's error. */
  connect(destination: Destination): Promise<Socket>;
  /** Forwards a pod's datagram. Returns false if the destination is not a Service. */
  takes(packet: Packet): boolean;
  /** Number of connections from the machine. */
  readonly size: number;
  /** Closes the ports; resolves when the last connection has ended. */
  retire(): Promise<void>;
}

export function createServiceProxy(options: ServiceProxyOptions): ServiceProxy {
  return new Carrier(options);
}

class Carrier implements ServiceProxy {
  readonly #options: ServiceProxyOptions;
  readonly #table: ServiceTable;
  readonly #datagrams: ClusterDatagrams;
  readonly #listeners: PortListeners;
  /** The listeners on node addresses. Undefined while the kernel routes that traffic. */
  #nodeListeners: PortListeners | undefined;
  readonly #traffic = new Map<string, TrafficPlan>();
  readonly #open = new Set<Socket>();
  #onLast = () => {};

  constructor(options: ServiceProxyOptions) {
    this.#options = options;
    this.#table = new ServiceTable(options);
    this.#datagrams = new ClusterDatagrams(options);
    this.#listeners = new PortListeners({
      ...this.#listenerEvents,
      ...options,
      sockets: machineSockets,
      addressesOf: ({ outside }) => outside,
    });
  }

  get #listenerEvents(): Pick<PortListenersOptions, 'onConnection' | 'onDatagram'> {
    return {
      onConnection: (port, client) => void this.#accept(port, client),
      onDatagram: (port, datagram) => void this.#send(port, datagram),
    };
  }

  get size(): number {
    return this.#open.size;
  }

  serve(content: TrafficByOwner): void {
    const owners = new Set(content.map(([owner]) => owner));
    for (const owner of this.#traffic.keys())
      if (!owners.has(owner)) this.redirect(owner, NO_TRAFFIC);
    for (const [owner, traffic] of content) this.redirect(owner, traffic);
  }

  redirect(owner: string, traffic: TrafficPlan): void {
    if (traffic.ports.length + traffic.virtual.length === 0) this.#traffic.delete(owner);
    else this.#traffic.set(owner, traffic);
    this.#table.replace(owner, traffic);
    this.#listeners.replace(owner, traffic);
    this.#nodeListeners?.replace(owner, traffic);
  }

  setCarrier(isKernel: boolean): void {
    if (isKernel) {
      this.#nodeListeners?.stop();
      this.#nodeListeners = undefined;
    }
    if (isKernel || this.#nodeListeners) return;
    const { clock, nodeSockets: sockets, isOfNode } = this.#options;
    this.#nodeListeners = new PortListeners({
      ...this.#listenerEvents,
      clock,
      sockets,
      addressesOf: ({ inside }) => inside.filter(({ address }) => isOfNode(address)),
      // Failures are not reported: if a program on the node already has the port, that program
      // serves it.
      report: () => {},
    });
    for (const [owner, traffic] of this.#traffic) this.#nodeListeners.replace(owner, traffic);
  }

  decide(destination: Destination, client: string): EgressDecision | undefined {
    const port = this.#table.find('tcp', destination);
    if (!port && !this.#table.has(destination.address)) return undefined;
    const target = port && this.#table.choose(port, client);
    return target ? { kind: 'lead', target } : { kind: 'refuse', because: 'nobody' };
  }

  async connect(destination: Destination): Promise<Socket> {
    const decision = this.decide(destination, '127.0.0.1') ?? { kind: 'lead', target: destination };
    if (decision.kind === 'lead') return await this.#options.connect(decision.target);
    throw Object.assign(new Error('the Service has no ready endpoints'), { code: 'ECONNREFUSED' });
  }

  takes(packet: Packet): boolean {
    if (this.#datagrams.takes(packet)) return true;
    const { source, sourcePort, destination, destinationPort } = packet;
    const port = this.#table.find('udp', { address: destination, port: destinationPort });
    if (!port) return false;
    const { wire } = this.#options;
    const back = {
      source: destination,
      sourcePort: destinationPort,
      destination: source,
      destinationPort: sourcePort,
    };
    const isSent = this.#send(port, {
      key: `${source} ${sourcePort} ${destination} ${destinationPort}`,
      client: source,
      data: datagramOf(packet),
      answer: (data) => wire.send(udpHeader(back, data.length), data),
    });
    if (!isSent) wire.send(icmpUnreachablePacket(packet, 'port'));
    return true;
  }

  retire(): Promise<void> {
    this.#listeners.stop();
    this.#nodeListeners?.stop();
    this.#datagrams.stop();
    return new Promise((resolve) => {
      this.#onLast = resolve;
      if (this.#open.size === 0) resolve();
    });
  }

  #send(port: PortTraffic, datagram: Datagram): boolean {
    const choose = () => this.#table.choose(port, datagram.client);
    return this.#datagrams.send({ ...datagram, targets: allEndpointsOf(port), choose });
  }

  async #accept(port: PortTraffic, accepted: Socket): Promise<void> {
    accepted.on('error', () => {});
    const target = this.#table.choose(port, accepted.remoteAddress ?? '');
    if (!target) return void accepted.resetAndDestroy();
    this.#open.add(accepted);
    const ended = () => {
      this.#open.delete(accepted);
      if (this.#open.size === 0) this.#onLast();
    };
    try {
      const pod = await this.#options.connect(target);
      if (accepted.destroyed) {
        pod.destroy();
        ended();
      } else relay(acceptForRelay(accepted), pod, ended);
    } catch {
      accepted.resetAndDestroy();
      ended();
    }
  }
}
