// Where requests of HTTP go, as plain data: Ingresses and the Gateway API come to the same rules.
import type {
  HeaderModifier,
  Redirect,
  UrlChange,
} from '../../../../core/api/gateway/gateway-resources.ts';
import type { KeyPair } from '../../../../core/api/networking/tls-secret.ts';
import { mappedPort, type PortMapping } from '../../services/plan/map-ports.ts';
import type { Target } from '../../services/plan/traffic.ts';

export type Scheme = 'http' | 'https';
export const SCHEMES: readonly Scheme[] = ['http', 'https'];
export const USUAL_PORT: Readonly<Record<Scheme, number>> = { http: 80, https: 443 };
/** Where the usual ones are not to be had. */
const SPARE_PORT: Readonly<Record<Scheme, number>> = { http: 8080, https: 8443 };

/** In the order of choice; not those that lead to other ports of the nodes. */
export function usualPorts(scheme: Scheme, mappings: readonly PortMapping[] = []): number[] {
  const others = mappings.filter(({ nodePort }) => nodePort !== USUAL_PORT[scheme]);
  const ports = [
    mappedPort(USUAL_PORT[scheme], mappings) ?? USUAL_PORT[scheme],
    SPARE_PORT[scheme],
  ];
  return ports.filter((port) => !others.some(({ at }) => at.port === port));
}

export interface ValueCheck {
  readonly name: string;
  readonly value: string;
  readonly isPattern: boolean;
}

export interface Match {
  /** `start`: any text may follow; `prefix`: whole segments only. */
  readonly pathType: 'exact' | 'pattern' | 'prefix' | 'start';
  readonly path: string;
  readonly method?: string | undefined;
  /** Names in lower case. */
  readonly headers?: readonly ValueCheck[];
  readonly query?: readonly ValueCheck[];
}

export interface Changes {
  readonly request: readonly HeaderModifier[];
  readonly response: readonly HeaderModifier[];
  readonly rewrite?: UrlChange | undefined;
  readonly redirect?: Redirect | undefined;
}

export const NO_CHANGES: Changes = { request: [], response: [] };

/** Who answers for a port of a Service. */
export interface Upstream {
  /** `default/web:80`. */
  readonly name: string;
  readonly protocol: 'http' | 'h2c' | 'https' | 'h2';
  /** The address of an ExternalName is a name. */
  readonly targets: readonly Target[];
}

/** Why nobody can be asked, and the status that says so. */
export interface Refusal {
  readonly status: number;
  readonly message: string;
}

export interface Backend {
  readonly weight: number;
  readonly changes: Changes;
  readonly to: Upstream | Refusal;
}

export interface Rule {
  /** `Ingress default/web`. */
  readonly source: string;
  /** `''`: any; `*.example.com`. */
  readonly hostname: string;
  /** The star of an Ingress stands for one label, that of a route for any number. */
  readonly isOneLabel?: boolean;
  /** Hosts that other listeners of its Gateway have. */
  readonly unless?: readonly string[];
  /** That its Gateway names; the machine may have it at another one. */
  readonly listenerPort?: number;
  readonly match: Match;
  /** For what no other rule of its host takes. */
  readonly isFallback?: boolean;
  readonly changes: Changes;
  readonly backends: readonly Backend[];
  /** Until the whole answer is there. */
  readonly timeoutMs?: number | undefined;
}

export interface HostCertificate extends KeyPair {
  readonly hostname: string;
}

/** What is served at one port. */
export interface Site {
  /** The first that fits counts. */
  readonly rules: readonly Rule[];
  readonly certificates: readonly HostCertificate[];
}

export const NO_SITE: Site = { rules: [], certificates: [] };
