// UDP egress, with one host socket for each pod socket. Replies are accepted only from peers that
// the pod has sent to.
import type { Socket } from 'node:dgram';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import type { VxlanSocket } from './packet-socket.ts';
import { datagramOf, udpHeader, icmpUnreachablePacket, type Packet } from './packet.ts';
import type { AccessDecision, Destination } from './plan/access.ts';

export interface UdpGatewayOptions {
  readonly wire: Pick<VxlanSocket, 'send'>;
  readonly clock: Clock;
  readonly decide: (destination: Destination) => AccessDecision;
  /** A socket in the machine's network, not bound yet. */
  readonly createSocket: () => Socket;
}

export interface UdpGateway {
  onDatagram(packet: Packet): void;
  /** Closes the flows that the policy no longer allows. */
  review(): void;
  /** Number of pods' sockets that are served. */
  readonly size: number;
  stop(): void;
}

/** Idle timeouts. As in the kernel's NAT, flows that got a reply last longer. */
const IDLE_MS = 60_000;
const IDLE_ANSWERED_MS = 180_000;
const SWEEP_MS = 15_000;
/** Beyond this limit, the longest idle flow is evicted. */
const FLOWS_MAX = 4096;
const PEERS_MAX = 1024;

interface Flow {
  readonly socket: Socket;
  readonly pod: { readonly address: string; readonly port: number };
  /** Maps a peer's real `address port` to the address that the pod uses for it. */
  readonly peers: Map<string, string>;
  lastMs: number;
  answered: boolean;
}

export function createUdpGateway(options: UdpGatewayOptions): UdpGateway {
  return new Flows(options);
}

class Flows implements UdpGateway {
  readonly #options: UdpGatewayOptions;
  /** Keyed by the pod's address and port, from least to most recently used. */
  readonly #flows = new Map<string, Flow>();
  #sweep: Timer | undefined;

  constructor(options: UdpGatewayOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#flows.size;
  }

  onDatagram(packet: Packet): void {
    const { destination, destinationPort: port } = packet;
    const { decide, wire } = this.#options;
    const decision = decide({ address: destination, port });
    if (decision.kind === 'refuse') {
      wire.send(
        icmpUnreachablePacket(packet, decision.because === 'closed' ? 'prohibited' : 'network'),
      );
      return;
    }
    const address = decision.addresses[0] ?? destination;
    const flow = this.#flowOf(packet);
    remember(flow.peers, `${address} ${port}`, destination);
    flow.socket.send(datagramOf(packet), port, address, (error) => {
      if (error) wire.send(icmpUnreachablePacket(packet, reasonOf(error)));
    });
  }

  review(): void {
    for (const [key, { peers }] of this.#flows) {
      const isAllowed = [...peers].every(([peer, known]) => {
        const port = Number(peer.split(' ')[1]);
        return this.#options.decide({ address: known, port }).kind === 'connect';
      });
      if (!isAllowed) this.#close(key);
    }
  }

  stop(): void {
    for (const key of this.#flows.keys()) this.#close(key);
    this.#sweep?.cancel();
  }

  #flowOf({ source, sourcePort }: Packet): Flow {
    const key = `${source} ${sourcePort}`;
    const flow = this.#flows.get(key) ?? this.#open({ address: source, port: sourcePort });
    flow.lastMs = monotonicMs(this.#options.clock);
    this.#flows.delete(key); // marks it as most recently used
    this.#flows.set(key, flow);
    return flow;
  }

  #open(pod: Flow['pod']): Flow {
    const { wire, clock, createSocket } = this.#options;
    const [oldest] = this.#flows.keys();
    if (oldest !== undefined && this.#flows.size >= FLOWS_MAX) this.#close(oldest);
    const socket = createSocket();
    const flow: Flow = {
      socket,
      pod,
      peers: new Map(),
      lastMs: monotonicMs(clock),
      answered: false,
    };
    socket.on('error', () => {}); // reported to the sender, above
    socket.on('message', (data, remote) => {
      const source = flow.peers.get(`${remote.address} ${remote.port}`);
      if (source === undefined) return;
      flow.lastMs = monotonicMs(clock);
      flow.answered = true;
      const { address: destination, port: destinationPort } = pod;
      const ends = { source, sourcePort: remote.port, destination, destinationPort };
      wire.send(udpHeader(ends, data.length), data);
    });
    this.#sweep ??= clock.schedule(SWEEP_MS, () => this.#sweepIdle());
    return flow;
  }

  #sweepIdle(): void {
    const nowMs = monotonicMs(this.#options.clock);
    for (const [key, { lastMs, answered }] of this.#flows) {
      if (nowMs - lastMs > (answered ? IDLE_ANSWERED_MS : IDLE_MS)) this.#close(key);
    }
    const again = () => this.#options.clock.schedule(SWEEP_MS, () => this.#sweepIdle());
    this.#sweep = this.#flows.size === 0 ? undefined : again();
  }

  #close(key: string): void {
    this.#flows.get(key)?.socket.close();
    this.#flows.delete(key);
  }
}

function remember(peers: Flow['peers'], peer: string, known: string): void {
  const [first] = peers.keys();
  if (first !== undefined && peers.size >= PEERS_MAX && !peers.has(peer)) peers.delete(first);
  peers.set(peer, known);
}

function reasonOf(error: Error): 'network' | 'host' | 'prohibited' {
  const code = systemErrorCode(error);
  if (code === 'ENETUNREACH') return 'network';
  return code === 'EACCES' || code === 'EPERM' ? 'prohibited' : 'host';
}
