// The HTTP routing table, into which both Ingresses and Gateway API routes are translated.
import type {
  HeaderModifier,
  Redirect,
  UrlChange,
} from '../../../../core/api/gateway/gateway-resources.ts';
import type { KeyPair } from '../../../../core/api/networking/tls-secret.ts';
import { mappedPort, type PortMapping } from '../../services/plan/map-ports.ts';
import type { TargetEndpoint } from '../../services/plan/traffic.ts';

export type Scheme = 'http' | 'https';
export const SCHEMES: readonly Scheme[] = ['http', 'https'];
export const DEFAULT_PORT: Readonly<Record<Scheme, number>> = { http: 80, https: 443 };
/** The fallbacks for when ports 80 and 443 are unavailable. */
const SPARE_PORT: Readonly<Record<Scheme, number>> = { http: 8080, https: 8443 };

/**
 * The host ports to try for a scheme, in order. Ports that the configuration maps to other node
 * ports are left out.
 */
export function candidatePorts(scheme: Scheme, mappings: readonly PortMapping[] = []): number[] {
  const others = mappings.filter(({ nodePort }) => nodePort !== DEFAULT_PORT[scheme]);
  const ports = [
    mappedPort(DEFAULT_PORT[scheme], mappings) ?? DEFAULT_PORT[scheme],
    SPARE_PORT[scheme],
  ];
  return ports.filter((port) => !others.some(({ at }) => at.port === port));
}

export interface ProxyValueMatch {
  readonly name: string;
  readonly value: string;
  readonly isPattern: boolean;
}

export interface ProxyMatch {
  /**
   * How `path` is matched. `start` matches any text that begins with it, and `prefix` matches only
   * whole path segments.
   */
  readonly pathType: 'exact' | 'pattern' | 'prefix' | 'start';
  readonly path: string;
  readonly method?: string | undefined;
  /** Names in lower case. */
  readonly headers?: readonly ProxyValueMatch[];
  readonly query?: readonly ProxyValueMatch[];
}

export interface RouteFilters {
  readonly request: readonly HeaderModifier[];
  readonly response: readonly HeaderModifier[];
  readonly rewrite?: UrlChange | undefined;
  readonly redirect?: Redirect | undefined;
}

export const NO_FILTERS: RouteFilters = { request: [], response: [] };

/** The endpoints of a Service port. */
export interface Upstream {
  /** `default/web:80`. */
  readonly name: string;
  readonly protocol: 'http' | 'h2c' | 'https' | 'h2';
  /** For an ExternalName Service, the address is a DNS name. */
  readonly targets: readonly TargetEndpoint[];
}

/** Why no backend is available, with the HTTP status to return. */
export interface BackendFailure {
  readonly status: number;
  readonly message: string;
}

export interface Backend {
  readonly weight: number;
  readonly changes: RouteFilters;
  readonly to: Upstream | BackendFailure;
}

export interface ProxyRule {
  /** `Ingress default/web`. */
  readonly source: string;
  /** The host to match, which may be a wildcard such as `*.example.com`. Empty matches any host. */
  readonly hostname: string;
  /** An Ingress wildcard matches one DNS label, while a route's wildcard matches any number. */
  readonly isOneLabel?: boolean;
  /** Excluded hosts, which belong to other listeners of the same Gateway. */
  readonly unless?: readonly string[];
  /** The port that the Gateway declares. The host may serve it on another port. */
  readonly listenerPort?: number;
  readonly match: ProxyMatch;
  /** Matches only requests that no other rule for the host matches. */
  readonly isFallback?: boolean;
  readonly changes: RouteFilters;
  readonly backends: readonly Backend[];
  /** The timeout for the complete response. */
  readonly timeoutMs?: number | undefined;
}

export interface HostCertificate extends KeyPair {
  readonly hostname: string;
}

/** The rules and certificates of one port. */
export interface PortRoutes {
  /** The first matching rule wins. */
  readonly rules: readonly ProxyRule[];
  readonly certificates: readonly HostCertificate[];
}

export const NO_ROUTES: PortRoutes = { rules: [], certificates: [] };
