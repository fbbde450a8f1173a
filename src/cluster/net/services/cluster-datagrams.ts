// Proxies UDP from Service and host addresses to pods. Each flow gets its own source port, which
// routes the replies back.
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import type { VxlanSocket } from '../egress/packet-socket.ts';
import { datagramOf, udpHeader, type Packet } from '../egress/packet.ts';
import type { TargetEndpoint } from './plan/traffic.ts';
import { isSameTarget } from './service-table.ts';

export interface IncomingDatagram {
  /** Identifies the client and the address that it sent to. */
  readonly key: string;
  readonly data: Buffer;
  /** The current endpoints. */
  readonly targets: readonly TargetEndpoint[];
  /** Picks an endpoint for the first datagram, and again if that endpoint is removed. */
  readonly choose: () => TargetEndpoint | undefined;
  readonly answer: (data: Buffer) => void;
}

export interface ClusterDatagramsOptions {
  readonly wire: Pick<VxlanSocket, 'send'>;
  readonly clock: Clock;
  /** The source address that pods see. */
  readonly address: string;
}

interface Flow {
  readonly key: string;
  readonly port: number;
  target: TargetEndpoint;
  answer: IncomingDatagram['answer'];
  lastMs: number;
}

const FIRST_PORT = 49_152;
const PORTS = 16_384;
const IDLE_MS = 180_000;
const SWEEP_MS = 60_000;

export class ClusterDatagrams {
  readonly #options: ClusterDatagramsOptions;
  readonly #byKey = new Map<string, Flow>();
  readonly #byPort = new Map<number, Flow>();
  #next = 0;
  #sweep: Timer | undefined;

  constructor(options: ClusterDatagramsOptions) {
    this.#options = options;
  }

  /** Returns false if there is no endpoint. */
  send(asked: IncomingDatagram): boolean {
    const flow = this.#flowOf(asked);
    if (!flow) return false;
    const { wire, clock, address: source } = this.#options;
    flow.answer = asked.answer;
    flow.lastMs = monotonicMs(clock);
    const { address: destination, port: destinationPort } = flow.target;
    const ends = { source, sourcePort: flow.port, destination, destinationPort };
    wire.send(udpHeader(ends, asked.data.length), asked.data);
    return true;
  }

  /** Forwards a reply to its client. Returns false if the packet is not a reply. */
  takes(packet: Packet): boolean {
    const flow = this.#byPort.get(packet.destinationPort);
    const from = { address: packet.source, port: packet.sourcePort };
    const isAnswer = packet.destination === this.#options.address && flow;
    if (!isAnswer || !isSameTarget(flow.target, from)) return false;
    flow.lastMs = monotonicMs(this.#options.clock);
    flow.answer(datagramOf(packet));
    return true;
  }

  stop(): void {
    this.#sweep?.cancel();
    this.#byKey.clear();
    this.#byPort.clear();
  }

  #flowOf({ key, targets, choose, answer }: IncomingDatagram): Flow | undefined {
    const known = this.#byKey.get(key);
    if (known && targets.some((target) => isSameTarget(target, known.target))) return known;
    const target = choose();
    if (!target) return undefined;
    if (known) return Object.assign(known, { target });
    const port = FIRST_PORT + (this.#next++ % PORTS);
    const oldest = this.#byPort.get(port);
    if (oldest) this.#byKey.delete(oldest.key);
    const flow: Flow = { key, port, target, answer, lastMs: 0 };
    this.#byKey.set(key, flow);
    this.#byPort.set(port, flow);
    this.#sweep ??= this.#options.clock.schedule(SWEEP_MS, () => this.#sweepIdle());
    return flow;
  }

  #sweepIdle(): void {
    const { clock } = this.#options;
    for (const [port, { key, lastMs }] of this.#byPort) {
      if (monotonicMs(clock) - lastMs <= IDLE_MS) continue;
      this.#byPort.delete(port);
      this.#byKey.delete(key);
    }
    const again = () => clock.schedule(SWEEP_MS, () => this.#sweepIdle());
    this.#sweep = this.#byPort.size === 0 ? undefined : again();
  }
}
