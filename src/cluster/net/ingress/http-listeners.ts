// The ports of the machine that are open for Ingresses and Gateways. One that nobody has asked for
// by its number is opened with the first of them, and given up when a pod wants it.
import { errorMessage, OrdinalError, systemErrorCode } from '../../../core/base/errors.ts';
import type { Entrance } from './plan/change-request.ts';
import { LOOPBACK, type PortPlan } from './plan/plan-ports.ts';
import { SCHEMES, usualPorts, type Scheme } from './plan/routes.ts';
import type { PortMapping } from '../services/plan/map-ports.ts';

export type Ports = Entrance['ports'];

export interface HttpListener {
  readonly port: number;
  /** For all requests from now on. */
  serve(content: Pick<Entrance, 'site' | 'ports'>): void;
  /** Requests in progress continue. */
  close(): void;
}

/** Who carries the requests. */
export interface HttpProxy {
  /** Port 0 is any. Throws Node's error. */
  open(at: Omit<PortPlan, 'site'>): Promise<HttpListener>;
  /** Ends all connections. */
  stop(): void;
}

/** Of each scheme the ports that the user has asked for: the first that is free, or none at all. */
export type AskedPorts = Readonly<Partial<Record<Scheme, readonly number[] | undefined>>>;

export interface PortListenersOptions {
  readonly front: HttpProxy;
  readonly asked: AskedPorts;
  readonly portMappings: readonly PortMapping[];
}

export class HttpListeners {
  readonly #mappings: readonly PortMapping[];
  readonly #front: HttpProxy;
  readonly #asked: AskedPorts;
  /** Says who wants a port, if anybody does. */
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

  get ports(): Ports {
    return Object.fromEntries([...this.#shared].map(([scheme, { port }]) => [scheme, port]));
  }

  /** Throws OrdinalError `ORD_LISTEN`. */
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

  /** Once they are open they stay, so that their numbers do. */
  async settleShared(isNeeded: boolean): Promise<void> {
    for (const scheme of SCHEMES) {
      const listener = this.#shared.get(scheme);
      if (this.#asked[scheme] || (listener ? !this.#claimOn(listener.port) : !isNeeded)) continue;
      listener?.close();
      this.#shared.delete(scheme);
      const usual = usualPorts(scheme, this.#mappings);
      await this.#openFirst(scheme, [...usual.filter((port) => !this.#claimOn(port)), 0]);
    }
  }

  serveShared(siteOf: (scheme: Scheme) => Entrance['site']): void {
    const { ports } = this;
    for (const [scheme, listener] of this.#shared) listener.serve({ site: siteOf(scheme), ports });
  }

  /** Those at the own addresses of Gateways. False: some are to be tried again. */
  async serveOwn(plans: readonly PortPlan[]): Promise<boolean> {
    const keyOf = ({ address, port, scheme }: PortPlan) => `${scheme} ${address}:${port}`;
    // Of two Gateways that ask for one address the older has it.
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

  /** Of a port at a Gateway's own address; undefined: it is open. */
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
