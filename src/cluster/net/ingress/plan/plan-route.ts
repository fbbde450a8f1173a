// Translates the rules of an HTTPRoute or a GRPCRoute, independently of the Gateway that it
// attaches to.
import type {
  BackendReference,
  Route,
  RouteFilter,
  RouteMatch,
  RouteRule,
  ValueMatch,
} from '../../../../core/api/gateway/gateway-resources.ts';
import { keyOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { compilePattern, PatternError } from '../../../../core/api/meta/pattern.ts';
import { findUpstream } from './find-upstream.ts';
import { whyNotPermitted } from './grants.ts';
import { isWholeMatch } from './match-request.ts';
import {
  NO_FILTERS,
  type Backend,
  type RouteFilters,
  type ProxyMatch,
  type ProxyRule,
} from './routes.ts';
import type { RoutingLookups, RoutingProblem } from './routing-lookups.ts';

export interface RoutePlan {
  readonly rules: readonly Omit<ProxyRule, 'hostname'>[];
  /** The problem of the first unresolvable backend. */
  readonly unresolved: RoutingProblem | undefined;
  /** The problems of rules that cannot be applied. */
  readonly invalid: readonly RoutingProblem[];
  readonly isAllInvalid: boolean;
}

const FILTERS = [
  'RequestHeaderModifier',
  'ResponseHeaderModifier',
  'RequestRedirect',
  'URLRewrite',
];
const PATH_TYPES: Readonly<Record<string, ProxyMatch['pathType']>> = {
  Exact: 'exact',
  RegularExpression: 'pattern',
};

export function planRoute(route: Route, facts: RoutingLookups): RoutePlan {
  const source = `${route.kind} ${keyOf(route)}`;
  const unresolved: RoutingProblem[] = [];
  const invalid: RoutingProblem[] = [];
  const backendOf = (reference: BackendReference): Backend => {
    const found = upstreamOf(route, reference, facts);
    if ('reason' in found) unresolved.push(found);
    const to = 'reason' in found ? { status: 500, message: found.message } : found;
    return { weight: reference.weight ?? 1, changes: changesOf(reference.filters), to };
  };
  const all = route.spec.rules ?? [];
  const rules = all.flatMap((rule, index): RoutePlan['rules'] => {
    const matches = (rule.matches?.length ? rule.matches : [{}]).map(matchOf);
    const backends = (rule.backendRefs ?? []).map(backendOf);
    const timeoutMs = timeoutOf(rule);
    const broken = matches.map(whyBroken);
    const fault = broken.find(Boolean) ?? whyUnsupported(rule, matches);
    if (fault === undefined) {
      const changes = changesOf(rule.filters);
      return matches.map((match) => ({ source, match, changes, backends, timeoutMs }));
    }
    const message = `spec.rules[${index}]: ${fault}`;
    invalid.push({ reason: 'UnsupportedValue', message });
    // An invalid rule answers with 500. Its requests must not fall through to another rule, because
    // its filters may protect the path.
    const refused = [{ weight: 1, changes: NO_FILTERS, to: { status: 500, message } }];
    return matches
      .filter((_match, at) => broken[at] === undefined)
      .map((match) => ({ source, match, changes: NO_FILTERS, backends: refused }));
  });
  const isAllInvalid = invalid.length > 0 && invalid.length === all.length;
  return { rules, unresolved: unresolved[0], invalid, isAllInvalid };
}

function upstreamOf(route: Route, reference: BackendReference, facts: RoutingLookups) {
  const {
    group = '',
    kind = 'Service',
    name,
    namespace = namespaceOf(route),
    port = 0,
  } = reference;
  if (group !== '' || kind !== 'Service') {
    return { reason: 'InvalidKind', message: `the backend ${name} must be a Service` };
  }
  return (
    whyNotPermitted(route, { kind, namespace, name }, facts) ??
    findUpstream({ namespace, name, port }, facts)
  );
}

function matchOf({ path, method, headers = [], queryParams = [] }: RouteMatch): ProxyMatch {
  const check = ({ name, value, type }: ValueMatch) => ({
    name,
    value,
    isPattern: type === 'RegularExpression',
  });
  const values = {
    headers: headers.map((header) => check({ ...header, name: header.name.toLowerCase() })),
    query: queryParams.map(check),
  };
  if (typeof method === 'object') return { ...callOf(method), ...values };
  const pathType = PATH_TYPES[path?.type ?? ''] ?? 'prefix';
  return { pathType, path: path?.value ?? '/', method, ...values };
}

/**
 * Converts a gRPC method match to a path match, because a gRPC call is a request for
 * `/service/method`.
 */
function callOf({ type, service, method }: Extract<RouteMatch['method'], object>): ProxyMatch {
  if (type !== 'RegularExpression' && service) {
    return { pathType: method ? 'exact' : 'prefix', path: `/${service}/${method ?? ''}` };
  }
  return { pathType: 'pattern', path: `/(?:${service || '[^/]+'})/(?:${method || '[^/]+'})` };
}

function whyBroken({ pathType, path, headers = [], query = [] }: ProxyMatch): string | undefined {
  const values = [...headers, ...query].filter(({ isPattern }) => isPattern);
  try {
    for (const text of [
      ...values.map(({ value }) => value),
      ...(pathType === 'pattern' ? [path] : []),
    ]) {
      compilePattern(text);
      isWholeMatch(text, '');
    }
    return undefined;
  } catch (error) {
    if (error instanceof PatternError) return error.message;
    throw error;
  }
}

function whyUnsupported(rule: RouteRule, matches: readonly ProxyMatch[]): string | undefined {
  const filters = [rule, ...(rule.backendRefs ?? [])].flatMap((holder) => holder.filters ?? []);
  const unknown = filters.find(({ type }) => !FILTERS.includes(type));
  if (unknown) return `the filter ${unknown.type} is not supported`;
  const { request, response } = changesOf(filters);
  const unfit = [...request, ...response]
    .flatMap(({ set = [], add = [] }) => [...set, ...add])
    .find(({ value }) => /[^\t -~\u0080-\u00ff]/.test(value));
  if (unfit)
    return `the value of the header ${unfit.name} contains characters that HTTP does not allow`;
  const replacesPrefix = filters.some(
    (filter) =>
      (filter.urlRewrite ?? filter.requestRedirect)?.path?.replacePrefixMatch !== undefined,
  );
  const hasOthers = matches.some(({ pathType }) => pathType !== 'prefix');
  return replacesPrefix && hasOthers ? 'ReplacePrefixMatch needs a PathPrefix' : undefined;
}

function changesOf(filters: readonly RouteFilter[] = []): RouteFilters {
  return {
    request: filters.flatMap((filter) => filter.requestHeaderModifier ?? []),
    response: filters.flatMap((filter) => filter.responseHeaderModifier ?? []),
    rewrite: filters.find((filter) => filter.urlRewrite)?.urlRewrite,
    redirect: filters.find((filter) => filter.requestRedirect)?.requestRedirect,
  };
}

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** Requests are not retried, so only the shorter timeout matters. 0 disables a timeout. */
function timeoutOf({ timeouts }: RouteRule): number | undefined {
  const spans = [timeouts?.request, timeouts?.backendRequest].map((text = '') =>
    [...text.matchAll(/(\d+)(ms|s|m|h)/g)].reduce(
      (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0),
      0,
    ),
  );
  const limits = spans.filter((span) => span > 0);
  return limits.length > 0 ? Math.min(...limits) : undefined;
}
