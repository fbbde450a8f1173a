// Forwards queries for external names to the host's resolvers, trying each in turn (resolver(5)).
// TCP queries are forwarded over TCP. Nothing is cached, because the resolvers have caches.
import type { Socket as UdpSocket } from 'node:dgram';
import type { Duplex } from 'node:stream';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import type { Random } from '../../../core/base/random.ts';
import { askByTcp } from './ask-by-tcp.ts';

/**
 * How long to wait for a resolver before asking the next one. Programs in pods time out after 5 s.
 */
const TRY_MS = 1500;
/**
 * After a timeout, a resolver moves to the end of the list for this long, so that it delays only
 * one query.
 */
const SILENT_MS = 30_000;
/** The number of attempts per resolver before SERVFAIL. */
const ROUNDS = 2;
/** The maximum number of pending queries. Further queries are refused immediately. */
const PENDING_MAX = 1000;
const RCODE_MASK = 15;
/** The response codes after which the next resolver is tried: SERVFAIL, NOTIMP and REFUSED. */
const NO_ANSWER: readonly number[] = [2, 4, 5];

export type Transport = 'udp' | 'tcp';

export interface Resolver {
  readonly address: string;
  readonly port: number;
}

export interface ForwarderOptions {
  /** An unconnected UDP socket in the host's network namespace. stop() closes it. */
  readonly socket: UdpSocket;
  /** The socket for IPv6 resolvers. */
  readonly socket6?: UdpSocket | undefined;
  /** The host's current resolvers. */
  resolvers(): readonly Resolver[];
  /** Opens a TCP connection in the host network. Without it, all queries use UDP. */
  readonly connect?: ((resolver: Resolver) => Promise<Duplex>) | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

export interface Forwarder {
  /** The raw answer with the query's own id, or undefined when nobody answered. */
  forward(query: Buffer, transport?: Transport): Promise<Buffer | undefined>;
  /** The time of the last answer from any resolver. */
  readonly answeredMs: number;
  stop(): void;
}

interface Pending {
  readonly query: Buffer;
  /** In the order in which they are asked. */
  readonly resolvers: readonly Resolver[];
  readonly settle: (answer: Buffer | undefined) => void;
  tries: number;
  timer?: Timer;
  /** The error response of a resolver that had no answer. */
  refusal?: Buffer;
}

export function createForwarder(options: ForwarderOptions): Forwarder {
  return new ResolverClient(options);
}

class ResolverClient implements Forwarder {
  readonly #options: ForwarderOptions;
  readonly #pending = new Map<number, Pending>();
  /** The time until which each unresponsive resolver counts as down. */
  readonly #silent = new Map<string, number>();
  answeredMs = -Infinity;

  constructor(options: ForwarderOptions) {
    this.#options = options;
    for (const socket of [options.socket, options.socket6]) {
      socket?.on('message', (message, remote) => this.#receive(message, remote));
    }
  }

  async forward(query: Buffer, transport: Transport = 'udp'): Promise<Buffer | undefined> {
    const { clock, connect } = this.#options;
    const resolvers = this.#inOrder();
    if (transport === 'tcp' && connect) {
      for (const resolver of resolvers) {
        const answer = await askByTcp(query, { connect: () => connect(resolver), clock });
        if (answer && !isRefusal(answer)) return answer;
      }
    }
    return await this.#askByUdp(query, resolvers);
  }

  stop(): void {
    for (const id of this.#pending.keys()) this.#finish(id, undefined);
    this.#options.socket.close();
    this.#options.socket6?.close();
  }

  #inOrder(): readonly Resolver[] {
    const nowMs = monotonicMs(this.#options.clock);
    const isSilent = (resolver: Resolver) => (this.#silent.get(nameOf(resolver)) ?? 0) > nowMs;
    const all = this.#options.resolvers();
    return [...all.filter((resolver) => !isSilent(resolver)), ...all.filter(isSilent)];
  }

  #askByUdp(query: Buffer, resolvers: readonly Resolver[]): Promise<Buffer | undefined> {
    if (resolvers.length === 0 || this.#pending.size >= PENDING_MAX) {
      return Promise.resolve(undefined);
    }
    let id = this.#options.random.integer(0x10000);
    while (this.#pending.has(id)) id = (id + 1) & 0xffff;
    return new Promise((settle) => {
      this.#pending.set(id, { query, resolvers, settle, tries: 0 });
      this.#attempt(id);
    });
  }

  #attempt(id: number): void {
    const entry = this.#pending.get(id);
    if (!entry) return;
    const { query, resolvers, tries } = entry;
    entry.timer?.cancel();
    const resolver = resolvers[tries % resolvers.length];
    if (!resolver || tries >= resolvers.length * ROUNDS) return this.#finish(id, entry.refusal);
    entry.tries += 1;
    const message = Buffer.from(query);
    message.writeUInt16BE(id, 0);
    const { socket, socket6, clock } = this.#options;
    const sender = resolver.address.includes(':') ? socket6 : socket;
    // Send errors are ignored and handled as a timeout, because the network may be back for the
    // next attempt.
    sender?.send(message, resolver.port, resolver.address, () => {});
    entry.timer = clock.schedule(TRY_MS, () => {
      this.#silent.set(nameOf(resolver), monotonicMs(clock) + SILENT_MS);
      this.#attempt(id);
    });
  }

  #receive(message: Buffer, remote: Resolver): void {
    if (message.length < 12) return;
    const id = message.readUInt16BE(0);
    const entry = this.#pending.get(id);
    const from = entry?.resolvers.find((resolver) => nameOf(resolver) === nameOf(remote));
    if (!entry || !from || !sameQuestion(entry.query, message)) return;
    this.#silent.delete(nameOf(from));
    if (isRefusal(message)) {
      entry.refusal ??= Buffer.from(message);
      // A resolver that refused would refuse again, so each is asked only once.
      if (entry.tries >= entry.resolvers.length) this.#finish(id, entry.refusal);
      else this.#attempt(id);
      return;
    }
    this.answeredMs = monotonicMs(this.#options.clock);
    this.#finish(id, Buffer.from(message));
  }

  #finish(id: number, answer: Buffer | undefined): void {
    const entry = this.#pending.get(id);
    if (!entry) return;
    this.#pending.delete(id);
    entry.timer?.cancel();
    if (answer) entry.query.copy(answer, 0, 0, 2);
    entry.settle(answer);
  }
}

function isRefusal(message: Buffer): boolean {
  return NO_ANSWER.includes((message[3] ?? 0) & RCODE_MASK);
}

/** Strips the interface suffix of a link-local address, which responses may spell differently. */
function nameOf({ address, port }: Resolver): string {
  return `${address.replace(/%.*$/, '')} ${port}`;
}

/**
 * Whether the answer repeats the query's first question byte for byte, including letter case. This
 * guards against forged answers.
 */
function sameQuestion(query: Buffer, answer: Buffer): boolean {
  let end = 12;
  while (end < query.length && query[end] !== 0) end += (query[end] ?? 0) + 1;
  return query.subarray(12, end + 5).equals(answer.subarray(12, end + 5));
}
