// Sends the traffic for pods of linked clusters to the server, which has the tunnels.
import type { Socket } from 'node:net';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import { readMessages, withLengthPrefix } from '../dns/tcp-messages.ts';
import { requestFlow, errorWithCode, type Flow } from '../transport/flow.ts';
import type { VxlanSocket } from './packet-socket.ts';
import { datagramOf, udpHeader, type Packet } from './packet.ts';

export interface LinkedEgressOptions {
  readonly clock: Clock;
  readonly wire: Pick<VxlanSocket, 'send'>;
  /** Connects to the server's link listener. Throws Node's error. */
  readonly dialLinkListener: () => Promise<Socket>;
}

interface Datagrams {
  /** Resolves with undefined if the connection failed. */
  readonly upstream: Promise<Socket | undefined>;
  lastMs: number;
  /** The size of the queued datagrams. */
  waitingBytes: number;
}

const IDLE_MS = 180_000;
const SWEEP_MS = 60_000;
/** Beyond this limit, the longest idle flow is evicted. */
const FLOWS_MAX = 1024;
/** The size limit of queued datagrams. Further datagrams are dropped. */
const WAITING_BYTES_MAX = 256 * 1024;

export class LinkedEgress {
  readonly #options: LinkedEgressOptions;
  /** Ordered from least to most recently used. */
  readonly #flows = new Map<string, Datagrams>();
  #sweep: Timer | undefined;

  constructor(options: LinkedEgressOptions) {
    this.#options = options;
  }

  /** Throws errors with the codes of Node.js. */
  async connect(flow: Flow): Promise<Socket> {
    const upstream = await this.#options.dialLinkListener().catch(() => {
      throw errorWithCode('ENETUNREACH', 'no server has a link');
    });
    upstream.allowHalfOpen = true;
    upstream.setNoDelay(true).on('error', () => {});
    await requestFlow(upstream, flow);
    return upstream;
  }

  onDatagram(packet: Packet): void {
    const { source, sourcePort, destination, destinationPort } = packet;
    const key = `${source} ${sourcePort} ${destination} ${destinationPort}`;
    const flow = this.#flows.get(key) ?? this.#open(key, packet);
    flow.lastMs = monotonicMs(this.#options.clock);
    this.#flows.delete(key); // marks it as most recently used
    this.#flows.set(key, flow);
    if (flow.waitingBytes > WAITING_BYTES_MAX) return;
    const message = withLengthPrefix(datagramOf(packet));
    flow.waitingBytes += message.length;
    void flow.upstream.then((upstream) =>
      upstream?.write(message, () => (flow.waitingBytes -= message.length)),
    );
  }

  stop(): void {
    this.#sweep?.cancel();
    for (const key of this.#flows.keys()) this.#close(key);
  }

  #open(key: string, packet: Packet): Datagrams {
    const { clock, wire } = this.#options;
    const [oldest] = this.#flows.keys();
    if (oldest !== undefined && this.#flows.size >= FLOWS_MAX) this.#close(oldest);
    const { source, sourcePort, destination: address, destinationPort: port } = packet;
    const back = { source: address, sourcePort: port, destination: source };
    const forget = (): undefined => {
      if (this.#flows.get(key) === flow) this.#close(key);
    };
    const opened = (upstream: Socket) => {
      readMessages(upstream, (data) => {
        flow.lastMs = monotonicMs(clock);
        wire.send(udpHeader({ ...back, destinationPort: sourcePort }, data.length), data);
      });
      return upstream.once('end', forget).once('close', forget).resume();
    };
    const upstream = this.connect({ protocol: 'udp', source, address, port }).then(opened, forget);
    const flow: Datagrams = { upstream, lastMs: 0, waitingBytes: 0 };
    this.#sweep ??= clock.schedule(SWEEP_MS, () => this.#sweepIdle());
    return flow;
  }

  #sweepIdle(): void {
    const { clock } = this.#options;
    for (const [key, { lastMs }] of this.#flows) {
      if (monotonicMs(clock) - lastMs > IDLE_MS) this.#close(key);
    }
    const again = () => clock.schedule(SWEEP_MS, () => this.#sweepIdle());
    this.#sweep = this.#flows.size === 0 ? undefined : again();
  }

  #close(key: string): void {
    void this.#flows.get(key)?.upstream.then((upstream) => upstream?.end());
    this.#flows.delete(key);
  }
}
