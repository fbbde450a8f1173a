// Attaches routes to our Gateways. Computes what each listener serves, and each route's status for
// each of its parents.
import {
  GATEWAY_GROUP,
  type Gateway,
  type ParentReference,
  type Route,
} from '../../../../core/api/gateway/gateway-resources.ts';
import { fnv32 } from '../../../../core/api/meta/fnv.ts';
import { isIpv4Loopback } from '../../../../core/api/meta/ip-address.ts';
import { keyOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';
import { bySpecificHost, commonHost } from './hostnames.ts';
import { allowsRoute, planListener, type ListenerPlan } from './plan-listeners.ts';
import { planRoute, type RoutePlan } from './plan-route.ts';
import type { ProxyRule, PortRoutes } from './routes.ts';
import { oldestFirst, type RoutingLookups, type RoutingProblem } from './routing-lookups.ts';

export interface ServedListener extends ListenerPlan {
  readonly routes: Set<Route>;
  readonly site: PortRoutes & { readonly rules: ProxyRule[] };
}

export interface GatewayPlan {
  readonly gateway: Gateway;
  /** The Gateway's own loopback address on the host. */
  readonly address: string;
  /** Why the Gateway is not served. */
  readonly refusal: RoutingProblem | undefined;
  readonly listeners: readonly ServedListener[];
}

export interface AttachedRoute {
  readonly route: Route;
  /** The route's parents that this controller manages. */
  readonly parents: readonly {
    readonly reference: ParentReference;
    readonly refusal: RoutingProblem | undefined;
    readonly plan: RoutePlan;
  }[];
}

export function planGateways(
  objects: { readonly gateways: readonly Gateway[]; readonly routes: readonly Route[] },
  facts: RoutingLookups,
): { gateways: GatewayPlan[]; routes: AttachedRoute[] } {
  const plans = new Map(
    oldestFirst(objects.gateways).map((gateway) => [keyOf(gateway), planGateway(gateway, facts)]),
  );
  const routes = oldestFirst(objects.routes).map((route) => {
    let plan: RoutePlan | undefined;
    const parents = (route.spec.parentRefs ?? []).flatMap((reference) => {
      const { group = GATEWAY_GROUP, kind = 'Gateway', namespace = namespaceOf(route) } = reference;
      const parent = plans.get(`${namespace}/${reference.name}`);
      if (!parent || group !== GATEWAY_GROUP || kind !== 'Gateway') return [];
      plan ??= planRoute(route, facts);
      return { reference, plan, refusal: attach(parent, { route, plan, reference }, facts) };
    });
    return { route, parents };
  });
  return { gateways: [...plans.values()], routes };
}

function planGateway(gateway: Gateway, facts: RoutingLookups): GatewayPlan {
  const { listeners: all, addresses = [] } = gateway.spec;
  const refusal = whyRefused(gateway);
  const listeners = all.map((listener) => {
    const plan = planListener(gateway, listener, facts);
    const { hostname = '' } = listener;
    const certificates = plan.keyPairs.map((pair) => ({ ...pair, hostname }));
    const scheme = refusal ? undefined : plan.scheme;
    return { ...plan, scheme, routes: new Set<Route>(), site: { rules: [], certificates } };
  });
  const address = addresses.find(({ value }) => value)?.value ?? addressOf(gateway);
  return { gateway, address, refusal, listeners };
}

function whyRefused({ spec }: Gateway): RoutingProblem | undefined {
  if (spec.infrastructure?.parametersRef) {
    return {
      reason: 'InvalidParameters',
      message: 'Gateways of this class do not accept parameters',
    };
  }
  const unfit = spec.addresses?.find(({ value }) => value && !isIpv4Loopback(value));
  const message = `${unfit?.value} is not a loopback address (127.x.x.x)`;
  return unfit && { reason: 'UnsupportedAddress', message };
}

/**
 * Derives an address from the UID, so no allocation is stored. 127.128.0.0/10 is not used by
 * LoadBalancers or pods.
 */
function addressOf(gateway: Gateway): string {
  const hash = fnv32(uidOf(gateway));
  return `127.${128 + (hash % 64)}.${(hash >>> 8) % 256}.${1 + ((hash >>> 16) % 254)}`;
}

/** Adds the route's rules to the listeners that accept it. Returns the reason if none does. */
function attach(
  { gateway, listeners }: GatewayPlan,
  { route, plan, reference }: { route: Route; plan: RoutePlan; reference: ParentReference },
  facts: RoutingLookups,
): RoutingProblem | undefined {
  const refusal = (reason: string, what: string) => ({
    reason,
    message: `no listener of the Gateway ${keyOf(gateway)} ${what}`,
  });
  const named = listeners.filter(
    ({ listener: { name, port } }) =>
      (reference.sectionName ?? name) === name && (reference.port ?? port) === port,
  );
  if (named.length === 0) return refusal('NoMatchingParent', 'has this name and port');
  const allowing = named.filter((listener) => allowsRoute(listener, { gateway, route }, facts));
  if (allowing.length === 0) {
    return refusal('NotAllowedByListeners', `allows a ${route.kind} of ${namespaceOf(route)}`);
  }
  const wanted = route.spec.hostnames?.length ? route.spec.hostnames : [''];
  const taking = allowing.filter(({ listener, routes, site }) => {
    const hosts = wanted.flatMap((name) => commonHost(listener.hostname ?? '', name) ?? []);
    if (hosts.length === 0 || routes.has(route)) return hosts.length > 0;
    routes.add(route);
    const place = { listenerPort: listener.port, unless: narrowerHosts(gateway, listener) };
    for (const hostname of new Set(hosts)) {
      for (const rule of plan.rules) site.rules.push({ ...rule, ...place, hostname });
    }
    return true;
  });
  if (taking.length === 0) return refusal('NoMatchingListenerHostname', 'has one of its hostnames');
  return plan.isAllInvalid ? plan.invalid[0] : undefined;
}

/**
 * The hostnames of the listeners on the same port that are more specific than `own`. A request
 * belongs only to the listener that matches its host most specifically.
 */
function narrowerHosts({ spec }: Gateway, own: ListenerPlan['listener']): string[] {
  return spec.listeners
    .filter(({ port, protocol }) => port === own.port && protocol === own.protocol)
    .map(({ hostname = '' }) => hostname)
    .filter((hostname) => bySpecificHost(hostname, own.hostname ?? '') < 0);
}
