// Opens and closes the ports of Services and pods on the machine and on the nodes. A port that is
// in use is reported and tried again.
import type { Socket } from 'node:net';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { errorMessage, systemErrorCode } from '../../../core/base/errors.ts';
import type { Destination } from '../egress/plan/access.ts';
import {
  serveConnections,
  serveDatagrams,
  type Datagram,
  type ListenerSockets,
} from './listener-sockets.ts';
import { NO_TRAFFIC, type PortTraffic, type TrafficPlan } from './plan/traffic.ts';

export interface PortListenersOptions {
  readonly clock: Clock;
  /** Opens sockets in the network where the ports belong. */
  readonly sockets: ListenerSockets;
  /** Selects a port's frontends in that network. */
  readonly addressesOf: (port: PortTraffic) => readonly Destination[];
  /** The connection is passed paused. */
  readonly onConnection: (port: PortTraffic, client: Socket) => void;
  readonly onDatagram: (port: PortTraffic, datagram: Datagram) => void;
  /** Called after all of an owner's ports were tried, with the reasons for any failures. */
  readonly report: (owner: string, problems: readonly string[]) => void;
}

interface Listener {
  readonly owner: string;
  /** Updated while the listener is open. */
  port: PortTraffic;
  close(): void;
  /** Resolves with the reason if the port could not be opened. */
  problem: Promise<string | undefined>;
}

const AGAIN_MS = 15_000;

export class PortListeners {
  readonly #options: PortListenersOptions;
  readonly #wanted = new Map<string, TrafficPlan>();
  readonly #open = new Map<string, Listener>();
  readonly #again = new Map<string, Timer>();

  constructor(options: PortListenersOptions) {
    this.#options = options;
  }

  replace(owner: string, traffic: TrafficPlan): void {
    this.#again.get(owner)?.cancel();
    this.#again.delete(owner);
    const wanted = this.#frontendsOf(traffic);
    if (wanted.size === 0) this.#wanted.delete(owner);
    else this.#wanted.set(owner, traffic);
    for (const [key, listener] of this.#open) {
      if (listener.owner === owner && !wanted.has(key)) this.#close(key, listener);
    }
    if (wanted.size === 0) return;
    const tries = [...wanted].map(([key, { port, at }]) => this.#try(key, owner, { port, at }));
    void Promise.all(tries).then((problems) => {
      if (this.#wanted.get(owner) === traffic) this.#report(owner, problems);
    });
  }

  stop(): void {
    for (const timer of this.#again.values()) timer.cancel();
    this.#wanted.clear();
    for (const [key, listener] of this.#open) this.#close(key, listener);
  }

  async #try(
    key: string,
    owner: string,
    { port, at }: { port: PortTraffic; at: Destination },
  ): Promise<string | undefined> {
    const known = this.#open.get(key);
    if (known && known.owner !== owner) {
      // Pods on different nodes may share a `hostPort`, but the host can open it only once.
      const arePods = [known.owner, owner].every((portOwner) => portOwner.startsWith('Pod '));
      return arePods ? undefined : `${at.address}:${at.port} is already used by ${known.owner}`;
    }
    const listener = known ?? this.#openListener(owner, port, at);
    listener.port = port;
    this.#open.set(key, listener);
    const problem = await listener.problem;
    if (problem !== undefined && this.#open.get(key) === listener) this.#open.delete(key);
    return problem;
  }

  #openListener(owner: string, port: PortTraffic, at: Destination): Listener {
    let isClosed = false;
    const listener: Listener = {
      owner,
      port,
      close: () => void (isClosed = true),
      problem: Promise.resolve(undefined),
    };
    const { sockets, onConnection, onDatagram } = this.#options;
    const opened =
      port.protocol === 'tcp'
        ? serveConnections(sockets, at, (client) => onConnection(listener.port, client))
        : serveDatagrams(sockets, at, (datagram) => onDatagram(listener.port, datagram));
    listener.problem = opened.then(
      (close) => {
        if (isClosed) close();
        else listener.close = close;
        return undefined;
      },
      (error: unknown) => `${at.address}:${at.port} ${whyClosed(error)}`,
    );
    return listener;
  }

  #report(owner: string, all: readonly (string | undefined)[]): void {
    const problems = all.filter((problem) => problem !== undefined);
    this.#options.report(owner, problems);
    if (problems.length === 0) return;
    const retry = () => this.replace(owner, this.#wanted.get(owner) ?? NO_TRAFFIC);
    this.#again.set(owner, this.#options.clock.schedule(AGAIN_MS, retry));
  }

  /**
   * Closes a listener but not its connections, and gives the port to any other owner that waits for
   * it.
   */
  #close(key: string, listener: Listener): void {
    this.#open.delete(key);
    listener.close();
    for (const [owner, traffic] of this.#wanted) {
      if (owner !== listener.owner && this.#frontendsOf(traffic).has(key))
        this.replace(owner, traffic);
    }
  }

  #frontendsOf({ ports }: TrafficPlan): Map<string, { port: PortTraffic; at: Destination }> {
    const frontends = ports.flatMap((port) =>
      this.#options.addressesOf(port).map((at) => {
        const key = `${port.protocol} ${at.address} ${at.port}`;
        return [key, { port, at }] as const;
      }),
    );
    return new Map(frontends);
  }
}

function whyClosed(error: unknown): string {
  const code = systemErrorCode(error);
  if (code === 'EADDRINUSE') return 'is in use by another program on this machine';
  if (code === 'EACCES') return 'can only be opened by root';
  return `cannot be opened: ${errorMessage(error)}`;
}
