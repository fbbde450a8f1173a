// The status of Ingresses, Gateways and routes.
import {
  GATEWAY_GROUP,
  type Gateway,
  type GatewayClass,
  type GatewayCondition,
  type ListenerStatus,
  type ParentStatus,
} from '../../../../core/api/gateway/gateway-resources.ts';
import type { Ingress } from '../../../../core/api/generated/types.ts';
import { findCondition } from '../../../../core/api/meta/conditions.ts';
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { CLASS_ACCEPTED, GATEWAY_CONTROLLER } from '../../../../core/api/networking/own-classes.ts';
import type { AttachedRoute, GatewayPlan, ServedListener } from './plan-gateways.ts';
import type { IngressPlan } from './plan-ingress.ts';
import { LOOPBACK } from './plan-ports.ts';
import { SCHEMES, type Scheme } from './routes.ts';
import type { RoutingProblem } from './routing-lookups.ts';

export interface ListenerState {
  /** The shared ports on 127.0.0.1. */
  readonly ports: Readonly<Partial<Record<Scheme, number>>>;
  /** Returns undefined if the port is open. */
  whyClosed(address: string, port: number): string | undefined;
  readonly now: string;
}

type Verdict = Pick<GatewayCondition, 'type' | 'status' | 'reason' | 'message'>;

const verdict = (type: string, problem: RoutingProblem | undefined, message = ''): Verdict =>
  problem
    ? { type, status: 'False', reason: problem.reason, message: problem.message }
    : { type, status: 'True', reason: type, message };

/** Builds a condition that is present only while it is true. */
const trouble = (type: string, problem: RoutingProblem | undefined): Verdict[] =>
  problem ? [{ ...verdict(type, problem), status: 'True' }] : [];

function conditionsOf(
  verdicts: readonly Verdict[],
  old: readonly GatewayCondition[] | undefined,
  { object, now }: { object: KubernetesObject; now: string },
): GatewayCondition[] {
  return verdicts.map((one) => {
    const before = findCondition(old, one.type);
    const since = before?.status === one.status ? before.lastTransitionTime : undefined;
    const observedGeneration = object.metadata.generation;
    return { ...one, observedGeneration, lastTransitionTime: since ?? now };
  });
}

export function ingressStatus(
  { tlsProblems: [unfit] }: IngressPlan,
  opened: ListenerState,
): Ingress['status'] {
  const ports = SCHEMES.flatMap((scheme) => {
    const port = opened.ports[scheme];
    const error = scheme === 'https' && unfit ? { error: `ordinal.dev/${unfit.reason}` } : {};
    return port === undefined ? [] : { port, protocol: 'TCP', ...error };
  });
  return { loadBalancer: ports.length > 0 ? { ingress: [{ ip: LOOPBACK, ports }] } : {} };
}

/** Lists the URLs of the hosts, such as `http://web.localhost:8080, https://web.localhost:8443`. */
export function hostUrlsText(hosts: readonly string[], ports: ListenerState['ports']): string {
  const named = hosts.length > 0 ? hosts : [''];
  const urls = [...new Set(named)].flatMap((host) =>
    SCHEMES.flatMap((scheme) =>
      ports[scheme] ? `${scheme}://${host || 'localhost'}:${ports[scheme]}` : [],
    ),
  );
  return urls.length > URLS_MAX ? `${urls.slice(0, URLS_MAX).join(', ')}, …` : urls.join(', ');
}

/** Keeps the event message to one line. */
const URLS_MAX = 6;

export function classStatus(object: GatewayClass, now: string): GatewayClass['status'] {
  const message = 'Gateways of this controller do not accept parameters';
  const accepted = object.spec.parametersRef
    ? verdict('Accepted', { reason: 'InvalidParameters', message })
    : CLASS_ACCEPTED;
  return { conditions: conditionsOf([accepted], object.status?.conditions, { object, now }) };
}

export function gatewayStatus(
  plan: GatewayPlan,
  opened: ListenerState,
): NonNullable<Gateway['status']> {
  const { gateway: object, listeners, address } = plan;
  const served = listeners.filter(({ scheme }) => scheme);
  const invalid = listeners.flatMap(({ listener, scheme, unaccepted, unresolved }) =>
    scheme ? [] : `${listener.name}: ${(unaccepted ?? unresolved)?.message}`,
  );
  const notValid = { reason: 'ListenersNotValid', message: invalid.join('; ') };
  const isAccepted = listeners.some(({ unaccepted }) => !unaccepted);
  const refusal = plan.refusal ?? (isAccepted ? undefined : notValid);
  const partly = !refusal && invalid.length > 0 ? notValid : {};
  const idle = served.length > 0 ? undefined : { ...(refusal ?? notValid), reason: 'Invalid' };
  const ways = [...new Set(served.map((listener) => waysTo(plan, listener, opened)))].join('; ');
  const verdicts = [
    { ...verdict('Accepted', refusal), ...partly },
    verdict('Programmed', idle, ways),
  ];
  const hasOwn = served.some(({ listener }) => !opened.whyClosed(address, listener.port));
  const addresses = new Set([...(hasOwn ? [address] : []), ...(idle ? [] : [LOOPBACK])]);
  return {
    addresses: [...addresses].map((value) => ({ type: 'IPAddress', value })),
    conditions: conditionsOf(verdicts, object.status?.conditions, { object, now: opened.now }),
    listeners: listeners.map((listener) => listenerStatus(plan, listener, opened)),
  };
}

function waysTo(
  { address }: GatewayPlan,
  { listener, scheme = 'http' }: ServedListener,
  opened: ListenerState,
) {
  const own = `${address}:${listener.port}`;
  const closed = opened.whyClosed(address, listener.port);
  const shared = `${scheme} at ${LOOPBACK}:${opened.ports[scheme]}`;
  return closed ? `${shared} (${own} ${closed})` : `${shared} and ${own}`;
}

function listenerStatus(
  plan: GatewayPlan,
  served: ServedListener,
  opened: ListenerState,
): ListenerStatus {
  const { listener, scheme, unaccepted, unresolved, conflict, kinds, routes } = served;
  const { gateway: object, refusal } = plan;
  const message = (refusal ?? unaccepted ?? unresolved)?.message ?? '';
  const verdicts = [
    verdict('Accepted', unaccepted),
    verdict('ResolvedRefs', unresolved),
    scheme
      ? verdict('Programmed', undefined, waysTo(plan, served, opened))
      : verdict('Programmed', { reason: 'Invalid', message }),
    ...trouble('Conflicted', conflict),
  ];
  const old = object.status?.listeners?.find(({ name }) => name === listener.name)?.conditions;
  return {
    name: listener.name,
    attachedRoutes: routes.size,
    supportedKinds: kinds.map((kind) => ({ group: GATEWAY_GROUP, kind })),
    conditions: conditionsOf(verdicts, old, { object, now: opened.now }),
  };
}

/** Preserves the entries of other controllers, and their positions. */
export function parentStatuses(
  { route: object, parents }: AttachedRoute,
  now: string,
): ParentStatus[] {
  const old = object.status?.parents ?? [];
  const isSame = (status: ParentStatus, reference: object) =>
    status.controllerName === GATEWAY_CONTROLLER && jsonEqual(status.parentRef, reference);
  const ours = parents.map(({ reference, refusal, plan }) => {
    const [first] = refusal ? [] : plan.invalid;
    const dropped = first && { ...first, message: `Dropped Rule ${first.message}` };
    const verdicts = [
      verdict('Accepted', refusal),
      verdict('ResolvedRefs', plan.unresolved),
      ...trouble('PartiallyInvalid', dropped),
    ];
    const before = old.find((status) => isSame(status, reference))?.conditions;
    const conditions = conditionsOf(verdicts, before, { object, now });
    return { parentRef: reference, controllerName: GATEWAY_CONTROLLER, conditions };
  });
  const kept = old.flatMap((status) =>
    status.controllerName === GATEWAY_CONTROLLER
      ? (ours.find(({ parentRef }) => isSame(status, parentRef)) ?? [])
      : status,
  );
  return [
    ...kept,
    ...ours.filter(({ parentRef }) => !old.some((status) => isSame(status, parentRef))),
  ];
}
