// TCP egress. Each SYN is held until the outbound connection is established, and only then
// accepted, so that the pod sees "refused" and "no route" too. After that, bytes are only relayed.
import type { Socket } from 'node:net';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { acceptForRelay, relay } from '../transport/relay.ts';
import type { VxlanSocket } from './packet-socket.ts';
import { finishChecksum, resetPacket, icmpUnreachablePacket, type Packet } from './packet.ts';
import type { EgressDecision, Destination } from './plan/access.ts';

export interface TcpGatewayOptions {
  readonly wire: Pick<VxlanSocket, 'send'>;
  readonly clock: Clock;
  /** `client` is the source pod's address. */
  readonly decide: (destination: Destination, client: string) => EgressDecision;
  /** Connects in the machine's network, to the first address that accepts; throws Node's error. */
  readonly connect: (addresses: readonly string[], port: number) => Promise<Socket>;
  /** Connects in the cluster, or in a linked one. */
  readonly lead: (target: Destination, client: string) => Promise<Socket>;
  /**
   * Makes the kernel accept connections to `port` on any address. They are then passed to `accept`.
   */
  readonly listen: (port: number) => Promise<void>;
}

export interface TcpGateway {
  /** Handles a SYN or its retransmission. */
  onFirst(packet: Packet): void;
  /** Handles a pod's connection after the kernel has accepted it. */
  accept(pod: Socket): void;
  /** Closes the connections that the policy no longer allows. */
  review(): void;
  /** The number of connections, including pending ones. */
  readonly size: number;
  /** Drops pending connections, and resolves when the last established one has closed. */
  retire(): Promise<void>;
}

/** The limit of pending connections per pod. Further SYNs must be retransmitted. */
const OPENING_MAX = 1024;
/** A pod that does not complete its handshake within this time has given up. */
const ACCEPT_MS = 10_000;

type Way = Exclude<EgressDecision, { kind: 'refuse' }>;

interface Opening {
  readonly pod: string;
  /** The established outbound socket, which waits for the pod's handshake. */
  outside?: Socket;
  timer?: Timer;
}

export function createTcpGateway(options: TcpGatewayOptions): TcpGateway {
  return new Connections(options);
}

class Connections implements TcpGateway {
  readonly #options: TcpGatewayOptions;
  readonly #opening = new Map<string, Opening>();
  readonly #open = new Map<Socket, Destination>();
  #onLast = () => {};

  constructor(options: TcpGatewayOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#opening.size + this.#open.size;
  }

  onFirst(packet: Packet): void {
    const { source, sourcePort, destination: address, destinationPort: port } = packet;
    const key = `${source} ${sourcePort} ${address} ${port}`;
    const known = this.#opening.get(key);
    if (known) {
      // A retransmission means that the reinjected SYN was lost.
      if (known.outside) this.#letIn(packet);
      return;
    }
    const { wire, decide } = this.#options;
    const decision = decide({ address, port }, source);
    if (decision.kind === 'refuse') {
      wire.send(refusalOf(packet, decision.because));
    } else if (this.#openingOf(source) < OPENING_MAX) {
      const opening: Opening = { pod: source };
      this.#opening.set(key, opening);
      void this.#connect(packet, decision, opening).catch((error: unknown) => {
        this.#opening.delete(key);
        const answer = answerTo(packet, systemErrorCode(error));
        if (answer) wire.send(answer);
      });
    }
  }

  accept(accepted: Socket): void {
    const { remoteAddress, remotePort, localAddress = '', localPort = 0 } = accepted;
    const key = `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
    const opening = this.#opening.get(key);
    const { outside, timer } = opening ?? {};
    if (outside) this.#opening.delete(key);
    timer?.cancel();
    accepted.on('error', () => {});
    if (!outside || outside.destroyed) return void accepted.resetAndDestroy();
    const pod = acceptForRelay(accepted);
    this.#open.set(pod, { address: localAddress, port: localPort });
    relay(pod, outside, () => {
      this.#open.delete(pod);
      if (this.#open.size === 0) this.#onLast();
    });
  }

  review(): void {
    for (const [pod, destination] of this.#open) {
      const decision = this.#options.decide(destination, pod.remoteAddress ?? '');
      if (decision.kind === 'refuse' && decision.because === 'closed') pod.resetAndDestroy();
    }
  }

  retire(): Promise<void> {
    for (const { outside, timer } of this.#opening.values()) {
      timer?.cancel();
      outside?.destroy();
    }
    this.#opening.clear();
    return new Promise((resolve) => {
      this.#onLast = resolve;
      if (this.#open.size === 0) resolve();
    });
  }

  #openingOf(pod: string): number {
    if (this.#opening.size < OPENING_MAX) return this.#opening.size;
    return [...this.#opening.values()].filter((opening) => opening.pod === pod).length;
  }

  async #connect(packet: Packet, decision: Way, opening: Opening): Promise<void> {
    const { connect, lead, listen, clock } = this.#options;
    const { destinationPort: port } = packet;
    const outside = await (decision.kind === 'lead'
      ? lead(decision.target, packet.source)
      : connect(decision.addresses, port));
    outside.on('error', () => {}); // the pod sees the error once it is connected
    try {
      // Listens only after connecting, so that a port scan does not open a listener for each port.
      await listen(port);
    } catch (error) {
      outside.destroy();
      throw error;
    }
    opening.outside = outside;
    opening.timer = clock.schedule(ACCEPT_MS, () => {
      outside.destroy();
      for (const [key, other] of this.#opening) if (other === opening) this.#opening.delete(key);
    });
    this.#letIn(packet);
  }

  /** Gives the kernel the packet that was held back. */
  #letIn(packet: Packet): void {
    finishChecksum(packet);
    this.#options.wire.send(packet.bytes);
  }
}

function refusalOf(packet: Packet, because: 'closed' | 'nowhere' | 'nobody'): Buffer {
  if (because === 'nobody') return resetPacket(packet);
  return icmpUnreachablePacket(packet, because === 'closed' ? 'prohibited' : 'network');
}

/**
 * The packet that reports a connection error to the pod. A timeout gets no packet, so the pod times
 * out as it would on a direct connection.
 */
function answerTo(packet: Packet, code: string | undefined): Buffer | undefined {
  if (code === 'ETIMEDOUT') return undefined;
  if (code === 'ENETUNREACH') return icmpUnreachablePacket(packet, 'network');
  if (code === 'EHOSTUNREACH' || code === 'EHOSTDOWN') return icmpUnreachablePacket(packet, 'host');
  if (code === 'EACCES' || code === 'EPERM') return icmpUnreachablePacket(packet, 'prohibited');
  return resetPacket(packet);
}
