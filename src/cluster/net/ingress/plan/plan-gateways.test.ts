import * as re2 from 're2js';
import { describe, expect, test } from 'vitest';
import {
  GATEWAY_GROUP,
  type Gateway,
  type GatewayCondition,
  type Route,
  type RouteRule,
} from '../../../../core/api/gateway/gateway-resources.ts';
import { provideRegexEngine } from '../../../../core/api/meta/pattern.ts';
import { assertDefined } from '../../../../core/base/pure/assert.ts';
import { changedPath, redirectLocation } from './change-request.ts';
import {
  routingLookupsWith,
  gatewayWith,
  routeWith,
  backendRefsTo,
  routedServiceOrStatus,
} from './http.fixture.ts';
import { chooseBackend } from './match-request.ts';
import { planGateways } from './plan-gateways.ts';
import { gatewayPorts, sharedPortRoutes } from './plan-ports.ts';
import { gatewayStatus, parentStatuses } from './plan-status.ts';
import { NO_FILTERS } from './routes.ts';

provideRegexEngine(re2);

const opened = { ports: { http: 8080, https: 8443 }, whyClosed: () => undefined, now: 'now' };

function plan(gateway: Gateway, routes: Route[], facts = routingLookupsWith()) {
  const all = planGateways({ gateways: [gateway], routes }, facts);
  return {
    own: assertDefined(all.gateways[0], 'a plan'),
    site: sharedPortRoutes('http', { ...all, ingresses: [] }),
    parents: all.routes.flatMap((route) => parentStatuses(route, 'now')),
  };
}
const withRules = (...rules: RouteRule[]) => plan(gatewayWith({}), [routeWith({ rules })]);
const reasons = (conditions: readonly GatewayCondition[] = []) =>
  conditions.map(({ reason }) => reason).join(' ');

describe('a request', () => {
  const { site } = withRules(
    { backendRefs: backendRefsTo('rest') },
    {
      matches: [{ queryParams: [{ name: 'v', value: '2' }] }],
      backendRefs: backendRefsTo('query'),
    },
    {
      matches: [{ headers: [{ name: 'X-Who', value: 'a.+', type: 'RegularExpression' }] }],
      backendRefs: backendRefsTo('header'),
    },
    { matches: [{ method: 'POST' }], backendRefs: backendRefsTo('method') },
    { matches: [{ path: { value: '/api' } }], backendRefs: backendRefsTo('prefix') },
    {
      matches: [{ path: { type: 'RegularExpression', value: '/api/v[0-9]' } }],
      backendRefs: backendRefsTo('pattern'),
    },
  );

  test.each([
    ['h/', {}, 'rest'],
    ['h/?v=2', {}, 'query'],
    ['h/?v=2', { 'x-who': 'anna' }, 'header'],
    ['h/', { 'x-who': 'hanna' }, 'rest'],
    ['POST h/', { 'x-who': 'anna' }, 'method'],
    ['POST h/api/v10', {}, 'prefix'],
    ['h/api/v1', {}, 'pattern'],
  ])('%s with the headers %o is routed to the backend %s', (line, headers, service) => {
    expect(routedServiceOrStatus(site, line, headers)).toBe(service);
  });

  test('is handled by the listener with the most specific matching hostname', () => {
    const route = routeWith({ parentRefs: [{ name: 'front', sectionName: 'l0' }] });
    const planned = plan(gatewayWith({ hostname: '*.test' }, { hostname: 'own.test' }), [route]);
    const answers = ['a.b.test/', 'own.test/', 'test/'].map((url) =>
      routedServiceOrStatus(planned.site, url),
    );
    expect(answers).toEqual(['web', 404, 404]);
  });

  test('is routed by service and method if it matches a GRPCRoute', () => {
    const rules = [
      { matches: [{ method: { service: 'shop.Cart' } }], backendRefs: backendRefsTo('cart') },
      {
        matches: [{ method: { service: 'shop.Cart', method: 'Pay' } }],
        backendRefs: backendRefsTo('pay'),
      },
    ];
    const planned = plan(gatewayWith({}), [routeWith({ rules }, 'rpc', 'GRPCRoute')]);
    const calls = ['shop.Cart/Add', 'shop.Cart/Pay', 'shop.Carts/Add'];
    expect(calls.map((call) => routedServiceOrStatus(planned.site, `h/${call}`))).toEqual([
      'cart',
      'pay',
      404,
    ]);
  });
});

test('backend weights are respected within the first 100 requests', () => {
  const backends = [90, 0, 10].map((weight) => ({
    weight,
    changes: NO_FILTERS,
    to: { status: 500, message: '' },
  }));
  const chosen = Array.from({ length: 100 }, (_, turn) => chooseBackend(backends, turn)?.weight);
  expect(chosen.filter((weight) => weight === 10).length).toBeCloseTo(10, -0.5);
  expect(chosen).not.toContain(0);
});

describe('a route reports', () => {
  const foreign = [{ name: 'web', namespace: 'other', port: 80 }];
  const broken = { matches: [{ path: { type: 'RegularExpression', value: '(' } }] };

  test.each([
    ['Accepted ResolvedRefs', routeWith({})],
    ['NoMatchingParent ResolvedRefs', routeWith({ parentRefs: [{ name: 'front', port: 81 }] })],
    ['NotAllowedByListeners ResolvedRefs', routeWith({}, 'other/web')],
    ['NoMatchingListenerHostname ResolvedRefs', routeWith({ hostnames: ['a.example'] })],
    ['Accepted BackendNotFound', routeWith({ rules: [{ backendRefs: backendRefsTo('missing') }] })],
    ['Accepted RefNotPermitted', routeWith({ rules: [{ backendRefs: foreign }] })],
    ['UnsupportedValue ResolvedRefs', routeWith({ rules: [broken] })],
    ['Accepted ResolvedRefs UnsupportedValue', routeWith({ rules: [{}, broken] })],
  ])('the condition reasons %s in its status', (expected, route) => {
    const [parent] = plan(gatewayWith({ hostname: '*.test' }), [route]).parents;
    expect(reasons(parent?.conditions)).toBe(expected);
  });

  test('that a ReferenceGrant lets it use a Service in another namespace', () => {
    const from = [{ group: GATEWAY_GROUP, kind: 'HTTPRoute', namespace: 'shop' }];
    const grantFor = (name: string) =>
      routingLookupsWith([{ from, to: [{ group: '', kind: 'Service', name }] }]);
    const routes = [routeWith({ rules: [{ backendRefs: foreign }] })];
    expect(routedServiceOrStatus(plan(gatewayWith({}), routes, grantFor('web')).site, 'h/')).toBe(
      'web',
    );
    expect(routedServiceOrStatus(plan(gatewayWith({}), routes, grantFor('db')).site, 'h/')).toBe(
      500,
    );
  });

  test('no status for third-party Gateways, and keeps the status that their controller wrote', () => {
    const theirs = { parentRef: { name: 'theirs' }, controllerName: 'a.b/c', conditions: [] };
    const route = {
      ...routeWith({ parentRefs: [{ name: 'theirs' }] }),
      status: { parents: [theirs] },
    };
    expect(plan(gatewayWith({}), [route]).parents).toEqual([theirs]);
  });
});

test('a request that matches a rule with an unknown filter gets 500, and does not fall through to another rule', () => {
  const guarded = {
    matches: [{ path: { value: '/admin' } }],
    filters: [{ type: 'ExtensionRef' }],
    backendRefs: backendRefsTo('web'),
  };
  expect(
    routedServiceOrStatus(
      withRules({ backendRefs: backendRefsTo('web') }, guarded).site,
      'h/admin',
    ),
  ).toBe(500);
});

test.each([
  ['Accepted ResolvedRefs Programmed', { protocol: 'HTTPS' }],
  ['UnsupportedProtocol ResolvedRefs Invalid', { protocol: 'TCP' }],
  ['Accepted InvalidRouteKinds Programmed', { allowedRoutes: { kinds: [{ kind: 'TCPRoute' }] } }],
  [
    'Accepted InvalidCertificateRef Invalid',
    { protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'missing' }] } },
  ],
  ['ProtocolConflict ResolvedRefs Invalid ProtocolConflict', { protocol: 'HTTPS', port: 81 }],
])("a listener's status has the condition reasons %s", (expected, listener) => {
  const status = gatewayStatus(plan(gatewayWith(listener, { port: 81 }), []).own, opened);
  expect(reasons(status.listeners?.[0]?.conditions)).toBe(expected);
});

test("a Gateway's status lists its dedicated address only if its ports can be opened on that address", () => {
  const { own } = plan(gatewayWith({}), []);
  expect(gatewayPorts(own, opened.ports).map(({ port }) => port)).toEqual([80, 8080]);
  const addresses = (whyClosed: () => string | undefined) =>
    gatewayStatus(own, { ...opened, whyClosed }).addresses?.map(({ value }) => value);
  expect(addresses(() => undefined)).toEqual([own.address, '127.0.0.1']);
  expect(addresses(() => 'can only be opened by root')).toEqual(['127.0.0.1']);
});

describe('filters', () => {
  const { site } = withRules({ matches: [{ path: { value: '/old/' } }] });
  const rule = assertDefined(site.rules[0], 'a rule');

  test.each([
    ['/old/a', '/new', '/new/a'],
    ['/old', '/new/', '/new'],
    ['/old/a', '/', '/a'],
    ['/old', '', '/'],
    ['/old/%20', '/ü', '/%C3%BC/%20'],
  ])('rewrite the path %s with the prefix %s to %s', (path, replacePrefixMatch, expected) => {
    expect(changedPath({ path: { replacePrefixMatch } }, rule, path)).toBe(expected);
  });

  test.each([
    [80, { scheme: 'https' }, 'https://a.test/old?q'],
    [8080, { scheme: 'https' }, 'https://a.test:8443/old?q'],
    [8080, { path: { replaceFullPath: '/new' } }, 'http://a.test:8080/new?q'],
    [8080, { hostname: 'example.org' }, 'http://example.org/old?q'],
    [8080, { port: 9000 }, 'http://a.test:9000/old?q'],
  ])('redirect a request on port %i with %o to %s', (port, redirect, expected) => {
    const request = { method: 'GET', host: 'a.test', path: '/old', search: '?q', headers: {} };
    const entrance = { site, scheme: 'http' as const, port, ports: opened.ports };
    expect(redirectLocation(redirect, { rule, request, entrance })).toBe(expected);
  });
});
