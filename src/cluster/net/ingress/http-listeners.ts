// Manages the host ports of Ingresses and Gateways. A port that the user did not specify is opened
// when the first Ingress or Gateway is created, and is released if a pod needs that port.
import { errorMessage, OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import type { PortMapping } from '../services/plan/map-ports.ts';
import type { RequestListener } from './plan/change-request.ts';
import { LOOPBACK, type PortPlan } from './plan/plan-ports.ts';
import { SCHEMES, candidatePorts, type Scheme } from './plan/routes.ts';

export type ListenerPorts = RequestListener['ports'];

export interface HttpListener {
  readonly port: number;
  /** Sets the routes for all subsequent requests. */
  serve(content: Pick<RequestListener, 'site' | 'ports'>): void;
  /** Requests in progress continue. */
  close(): void;
}

/** The proxy that serves the requests. */
export interface HttpProxy {
  /** Port 0 is any. Throws Node's error. */
  open(at: Omit<PortPlan, 'site'>): Promise<HttpListener>;
  /** Ends all connections. */
  stop(): void;
}

/**
 * The ports that the user specified for each scheme. The first free one is used, without a
 * fallback.
 */
export type RequestedPorts = Readonly<Partial<Record<Scheme, readonly number[] | undefined>>>;

export interface PortListenersOptions {
  readonly front: HttpProxy;
  readonly asked: RequestedPorts;
  readonly portMappings: readonly PortMapping[];
}

export class HttpListeners {
  readonly #mappings: readonly PortMapping[];
  readonly #front: HttpProxy;
  readonly #asked: RequestedPorts;
  /** Names the object that has reserved a port, if any. */
  readonly #claimOn: (port: number) => string | undefined;
  readonly #shared = new Map<Scheme, HttpListener>();
  readonly #own = new Map<string, HttpListener>();
  readonly #closed = new Map<string, string>();

  constructor(
    { front, asked, portMappings }: PortListenersOptions,
    claimOn: (port: number) => string | undefined,
  ) {
    this.#mappings = portMappings;
    this.#front = front;
    this.#asked = asked;
    this.#claimOn = claimOn;
  }

  get ports(): ListenerPorts {
    return Object.fromEntries([...this.#shared].map(([scheme, { port }]) => [scheme, port]));
  }

  /** Opens the ports that the user specified. Throws OrdinalError `ORD_LISTEN`. */
  async openAsked(): Promise<void> {
    for (const scheme of SCHEMES) {
      const ports = this.#asked[scheme];
      if (!ports) continue;
      await this.#openFirst(scheme, ports).catch((cause: unknown) => {
        throw new OrdinalError('ORD_LISTEN', `${LOOPBACK}:${ports.at(-1)} ${whyClosed(cause)}`, {
          action: `choose another --${scheme}-port; 0 picks a free port`,
          cause,
        });
      });
    }
  }

  /** Opens the shared ports when needed. They then stay open, so that their numbers are stable. */
  async settleShared(isNeeded: boolean): Promise<void> {
    for (const scheme of SCHEMES) {
      const listener = this.#shared.get(scheme);
      if (this.#asked[scheme] || (listener ? !this.#claimOn(listener.port) : !isNeeded)) continue;
      listener?.close();
      this.#shared.delete(scheme);
      const usual = candidatePorts(scheme, this.#mappings);
      await this.#openFirst(scheme, [...usual.filter((port) => !this.#claimOn(port)), 0]);
    }
  }

  serveShared(siteOf: (scheme: Scheme) => RequestListener['site']): void {
    const { ports } = this;
    for (const [scheme, listener] of this.#shared) listener.serve({ site: siteOf(scheme), ports });
  }

  /** Opens the ports at each Gateway's own address. Returns false if some must be retried. */
  async serveOwn(plans: readonly PortPlan[]): Promise<boolean> {
    const keyOf = ({ address, port, scheme }: PortPlan) => `${scheme} ${address}:${port}`;
    // If two Gateways request the same address, the older one wins.
    const free = plans.filter(({ port }) => !this.#claimOn(port)).toReversed();
    const wanted = new Map(free.map((plan) => [keyOf(plan), plan]));
    for (const [key, listener] of this.#own) {
      if (wanted.has(key)) continue;
      listener.close();
      this.#own.delete(key);
    }
    this.#closed.clear();
    for (const [key, plan] of wanted) {
      try {
        const listener = this.#own.get(key) ?? (await this.#front.open(plan));
        this.#own.set(key, listener);
        listener.serve({ site: plan.site, ports: this.ports });
      } catch (error) {
        this.#closed.set(`${plan.address}:${plan.port}`, whyClosed(error));
      }
    }
    return this.#closed.size === 0;
  }

  /** Why a port at a Gateway's own address is closed, or undefined if it is open. */
  whyClosed(address: string, port: number): string | undefined {
    const claim = this.#claimOn(port);
    return claim ? `is reserved for ${claim}` : this.#closed.get(`${address}:${port}`);
  }

  stop(): void {
    for (const listener of [...this.#shared.values(), ...this.#own.values()]) listener.close();
    this.#front.stop();
  }

  async #openFirst(scheme: Scheme, ports: readonly number[]): Promise<void> {
    for (const [index, port] of ports.entries()) {
      try {
        this.#shared.set(scheme, await this.#front.open({ address: LOOPBACK, port, scheme }));
        return;
      } catch (error) {
        if (index === ports.length - 1) throw error;
      }
    }
  }
}

function whyClosed(error: unknown): string {
  const code = systemErrorCode(error);
  if (code === 'EADDRINUSE') return 'is in use';
  return code === 'EACCES'
    ? 'can only be opened by root'
    : `cannot be opened: ${errorMessage(error)}`;
}
