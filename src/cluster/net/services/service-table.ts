// Looks up a Service by address and port, and picks an endpoint as the kernel rules would.
import { inNetwork } from '../../../core/api/meta/ip-address.ts';
import { monotonicMs, type Clock } from '../../../core/base/clock.ts';
import type { Random } from '../../../core/base/random.ts';
import type { Destination } from '../egress/plan/access.ts';
import type { PortTraffic, TargetEndpoint, TrafficPlan } from './plan/traffic.ts';

/** The limit of session affinity entries. The longest idle client is evicted. */
const CLIENTS_MAX = 10_000;

interface Remembered {
  readonly target: TargetEndpoint;
  readonly untilMs: number;
}

export class ServiceTable {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #byOwner = new Map<string, TrafficPlan>();
  readonly #byFrontend = new Map<string, PortTraffic>();
  /** By Service port and client. */
  readonly #clients = new Map<string, Remembered>();

  constructor({ clock, random }: { clock: Clock; random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  replace(owner: string, traffic: TrafficPlan): void {
    for (const port of this.#byOwner.get(owner)?.ports ?? []) {
      for (const frontend of port.inside)
        this.#byFrontend.delete(frontendKey(port.protocol, frontend));
    }
    this.#byOwner.set(owner, traffic);
    for (const port of traffic.ports) {
      for (const frontend of port.inside)
        this.#byFrontend.set(frontendKey(port.protocol, frontend), port);
    }
  }

  /** Finds the Service port at a cluster address. */
  find(protocol: PortTraffic['protocol'], frontend: Destination): PortTraffic | undefined {
    return this.#byFrontend.get(frontendKey(protocol, frontend));
  }

  /** Whether any Service has this address, on any port. */
  has(address: string): boolean {
    return [...this.#byOwner.values()].some(({ virtual }) => virtual.includes(address));
  }

  /** Returns undefined if there is no endpoint for this client. */
  choose(port: PortTraffic, client: string): TargetEndpoint | undefined {
    const { near, affinitySeconds } = port;
    const own = near?.find(({ from }) => inNetwork(client, from));
    const targets = near ? (own?.targets ?? []) : port.targets;
    if (affinitySeconds === undefined) return this.#anyOf(targets);
    const nowMs = monotonicMs(this.#clock);
    const key = `${port.name} ${client}`;
    const known = this.#clients.get(key);
    const isKnown = known !== undefined && known.untilMs > nowMs;
    const same = isKnown ? targets.find((target) => isSameTarget(target, known.target)) : undefined;
    const target = same ?? this.#anyOf(targets);
    this.#clients.delete(key); // marks it as most recently used
    if (target) this.#clients.set(key, { target, untilMs: nowMs + affinitySeconds * 1000 });
    const [oldest] = this.#clients.keys();
    if (oldest !== undefined && this.#clients.size > CLIENTS_MAX) this.#clients.delete(oldest);
    return target;
  }

  #anyOf(targets: readonly TargetEndpoint[]): TargetEndpoint | undefined {
    return targets.length === 0 ? undefined : targets[this.#random.integer(targets.length)];
  }
}

export function isSameTarget(one: TargetEndpoint, other: TargetEndpoint): boolean {
  return one.address === other.address && one.port === other.port;
}

function frontendKey(protocol: string, { address, port }: Destination): string {
  return `${protocol} ${address} ${port}`;
}
