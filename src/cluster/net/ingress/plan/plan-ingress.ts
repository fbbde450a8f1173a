// The rules and certificates of an Ingress, and what is wrong with it.
import type { Ingress, IngressBackend } from '../../../../core/api/generated/types.ts';
import { keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  BACKEND_PROTOCOL,
  ignoredAnnotations,
} from '../../../../core/api/networking/nginx-annotations.ts';
import { findUpstream } from './find-upstream.ts';
import {
  NO_FILTERS,
  type HostCertificate,
  type ProxyMatch,
  type ProxyRule,
  type PortRoutes,
} from './routes.ts';
import type { RoutingLookups, RoutingProblem } from './routing-lookups.ts';

export interface IngressPlan {
  readonly ingress: Ingress;
  /** The routes, which are the same for HTTP and HTTPS. */
  readonly site: PortRoutes;
  readonly problems: readonly RoutingProblem[];
  /** The problems that concern TLS. */
  readonly tlsProblems: readonly RoutingProblem[];
}

const PATH_TYPES: Readonly<Record<string, ProxyMatch['pathType']>> = {
  Exact: 'exact',
  Prefix: 'prefix',
};

export function planIngress(ingress: Ingress, facts: RoutingLookups): IngressPlan {
  const { rules: hosts = [], defaultBackend } = ingress.spec ?? {};
  const problems = new Map<string, RoutingProblem>();
  const ruleFor = (hostname: string, match: ProxyMatch, backend: IngressBackend): ProxyRule => {
    const found = upstreamOf(ingress, backend, facts);
    if ('reason' in found) problems.set(found.message, found);
    const to = 'reason' in found ? { status: 503, message: found.message } : found;
    const backends = [{ weight: 1, changes: NO_FILTERS, to }];
    const source = `Ingress ${keyOf(ingress)}`;
    return { source, hostname, isOneLabel: true, match, changes: NO_FILTERS, backends };
  };
  const rules = hosts.flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path, pathType, backend }) =>
      ruleFor(host, { pathType: PATH_TYPES[pathType] ?? 'start', path: path || '/' }, backend),
    ),
  );
  const names = new Set([...hosts.map(({ host = '' }) => host), '']);
  const fallbacks = [...names].flatMap((host) =>
    defaultBackend
      ? { ...ruleFor(host, { pathType: 'start', path: '/' }, defaultBackend), isFallback: true }
      : [],
  );
  const { certificates, tlsProblems } = certificatesOf(ingress, facts);
  return {
    ingress,
    site: { rules: [...rules, ...fallbacks], certificates },
    problems: [...problems.values(), ...tlsProblems, ...ignoredAnnotations(ingress)],
    tlsProblems,
  };
}

function upstreamOf(ingress: Ingress, { service }: IngressBackend, facts: RoutingLookups) {
  if (!service) return { reason: 'InvalidKind', message: 'a backend must be a Service' };
  const { name, port } = service;
  const protocol = ingress.metadata.annotations?.[BACKEND_PROTOCOL];
  const namespace = namespaceOf(ingress);
  return findUpstream(
    { namespace, name, port: port?.name || (port?.number ?? 0), protocol },
    facts,
  );
}

function certificatesOf(ingress: Ingress, facts: RoutingLookups) {
  const { tls = [], rules = [] } = ingress.spec ?? {};
  const certificates: HostCertificate[] = [];
  const tlsProblems: RoutingProblem[] = [];
  for (const { secretName: name, hosts = [] } of tls) {
    if (!name) continue;
    const pair = facts.keyPair({ namespace: namespaceOf(ingress), name });
    if ('reason' in pair) {
      const message = `${pair.message}; a certificate from the cluster CA is used instead`;
      tlsProblems.push({ reason: pair.reason, message });
      continue;
    }
    const own = rules.length > 0 ? rules.map(({ host = '' }) => host) : [''];
    for (const hostname of hosts.length > 0 ? hosts : own) certificates.push({ ...pair, hostname });
  }
  return { certificates, tlsProblems };
}
