// Which listeners of a Gateway can be served, with which certificates, and which routes they take.
import {
  GATEWAY_GROUP,
  type Gateway,
  type Listener,
  type Reference,
  type Route,
} from '../../../../core/api/gateway/gateway-resources.ts';
import { matchesSelector } from '../../../../core/api/meta/match-selector.ts';
import { namespaceOf } from '../../../../core/api/meta/object.ts';
import type { KeyPair } from '../../../../core/api/networking/tls-secret.ts';
import { whyNotPermitted } from './grants.ts';
import type { Scheme } from './routes.ts';
import type { RoutingLookups, RoutingProblem } from './routing-lookups.ts';

export interface ListenerPlan {
  readonly listener: Listener;
  /** Undefined if the listener is not served. */
  readonly scheme: Scheme | undefined;
  readonly kinds: readonly string[];
  readonly keyPairs: readonly KeyPair[];
  readonly unaccepted: RoutingProblem | undefined;
  readonly conflict: RoutingProblem | undefined;
  readonly unresolved: RoutingProblem | undefined;
}

const ROUTE_KINDS = ['HTTPRoute', 'GRPCRoute'];
const SCHEME_OF = new Map<string, Scheme>([
  ['HTTP', 'http'],
  ['HTTPS', 'https'],
]);

export function planListener(
  gateway: Gateway,
  listener: Listener,
  facts: RoutingLookups,
): ListenerPlan {
  const scheme = SCHEME_OF.get(listener.protocol);
  const conflict = conflictOf(gateway, listener);
  const unaccepted = whyUnaccepted(gateway, listener) ?? conflict;
  const { kinds, wrongKind } = kindsOf(listener, scheme ? ROUTE_KINDS : []);
  const references = scheme === 'https' ? (listener.tls?.certificateRefs ?? []) : [];
  const found = references.map((reference) => keyPairOf(gateway, reference, facts));
  const unfit = found.find((result) => 'reason' in result);
  return {
    listener,
    scheme: unaccepted || unfit ? undefined : scheme,
    kinds,
    keyPairs: found.filter((result) => 'key' in result),
    unaccepted,
    conflict,
    unresolved: unfit ?? wrongKind,
  };
}

function whyUnaccepted({ spec }: Gateway, { protocol }: Listener): RoutingProblem | undefined {
  if (!SCHEME_OF.has(protocol)) {
    return {
      reason: 'UnsupportedProtocol',
      message: `only HTTP and HTTPS are served, not ${protocol}`,
    };
  }
  if (protocol !== 'HTTPS' || !spec.tls?.frontend) return undefined;
  return {
    reason: 'UnsupportedValue',
    message: 'client certificate validation (tls.frontend) is not supported',
  };
}

function conflictOf({ spec }: Gateway, own: Listener): RoutingProblem | undefined {
  const beside = spec.listeners.filter(
    (other) => other !== own && other.port === own.port && SCHEME_OF.has(other.protocol),
  );
  const other = beside.find(({ protocol }) => protocol !== own.protocol);
  if (other) {
    const message = `the listener ${other.name} already uses port ${own.port} for ${other.protocol}`;
    return { reason: 'ProtocolConflict', message };
  }
  const twin = beside.find(({ hostname }) => hostname === own.hostname);
  return (
    twin && {
      reason: 'HostnameConflict',
      message: `the listener ${twin.name} has the same port, protocol and hostname`,
    }
  );
}

function kindsOf({ allowedRoutes }: Listener, served: readonly string[]) {
  const named = (allowedRoutes?.kinds ?? []).map(({ group = GATEWAY_GROUP, kind }) =>
    group === GATEWAY_GROUP ? kind : `${kind}.${group}`,
  );
  const wrong = named.filter((kind) => !served.includes(kind));
  const message = `routes of kind ${wrong.join(', ')} are not supported`;
  return {
    kinds: named.length === 0 ? served : served.filter((kind) => named.includes(kind)),
    wrongKind: wrong.length > 0 ? { reason: 'InvalidRouteKinds', message } : undefined,
  };
}

function keyPairOf(
  gateway: Gateway,
  reference: Reference,
  facts: RoutingLookups,
): KeyPair | RoutingProblem {
  const { group = '', kind = 'Secret', name, namespace = namespaceOf(gateway) } = reference;
  const reason = 'InvalidCertificateRef';
  if (group !== '' || kind !== 'Secret') {
    return { reason, message: `the certificate ${name} must be a Secret of the core group` };
  }
  const forbidden = whyNotPermitted(gateway, { kind, namespace, name }, facts);
  if (forbidden) return forbidden;
  const pair = facts.keyPair({ namespace, name });
  return 'reason' in pair ? { reason, message: pair.message } : pair;
}

export function allowsRoute(
  { listener, kinds }: ListenerPlan,
  { gateway, route }: { gateway: Gateway; route: Route },
  facts: RoutingLookups,
): boolean {
  const { from = 'Same', selector } = listener.allowedRoutes?.namespaces ?? {};
  if (!kinds.includes(route.kind)) return false;
  if (from !== 'Selector') return from === 'All' || namespaceOf(route) === namespaceOf(gateway);
  try {
    return matchesSelector(selector, facts.namespaceLabels(namespaceOf(route)));
  } catch {
    return false; // the CRD does not validate selector operators
  }
}
