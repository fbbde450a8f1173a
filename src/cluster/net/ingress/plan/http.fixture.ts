// Objects and facts for the tests of routes.
import type {
  Gateway,
  Listener,
  ReferenceGrant,
  Route,
} from '../../../../core/api/gateway/gateway-resources.ts';
import type { EndpointSlice, Service } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { findRule } from './match-request.ts';
import type { PortRoutes } from './routes.ts';
import type { RoutingLookups } from './routing-lookups.ts';

/** `key` is `name` in `shop`, or `namespace/name`. */
export function testObject<T extends KubernetesObject>(
  kind: string,
  key: string,
  parts: object,
): T {
  const [name, namespace = 'shop'] = key.split('/').toReversed();
  return { kind, metadata: { name, namespace, uid: key, generation: 1 }, ...parts } as T;
}

export const gatewayWith = (...listeners: Partial<Listener>[]): Gateway =>
  testObject('Gateway', 'front', {
    spec: {
      listeners: listeners.map((listener, index) => ({
        name: `l${index}`,
        port: 80,
        protocol: 'HTTP',
        ...listener,
      })),
    },
  });

export const routeWith = (spec: Route['spec'], key = 'web', kind = 'HTTPRoute'): Route =>
  testObject(kind, key, {
    spec: {
      parentRefs: [{ namespace: 'shop', name: 'front' }],
      rules: [{ backendRefs: backendRefsTo('web') }],
      ...spec,
    },
  });

export const backendRefsTo = (name: string) => [{ name, port: 80 }];

/** Every Service and Secret is there, but those called `missing`. */
export function routingLookupsWith(grants: readonly ReferenceGrant['spec'][] = []): RoutingLookups {
  return {
    service: ({ name }) =>
      name === 'missing'
        ? undefined
        : testObject<Service>('Service', name, { spec: { ports: [{ name: 'http', port: 80 }] } }),
    slices: () => [
      testObject<EndpointSlice>('EndpointSlice', 'web', {
        addressType: 'IPv4',
        ports: [{ name: 'http', port: 8000 }],
        endpoints: [
          { addresses: ['10.244.0.5'] },
          { addresses: ['10.244.0.6'], conditions: { ready: false } },
        ],
      }),
    ],
    keyPair: ({ name }) =>
      name === 'missing'
        ? { reason: 'SecretNotFound', message: 'there is no Secret missing' }
        : { certificate: name, key: name },
    namespaceLabels: (name) => ({ name }),
    grants: () =>
      grants.map((spec) => testObject<ReferenceGrant>('ReferenceGrant', 'grant', { spec })),
  };
}

/** The name of the Service that gets `METHOD host/path`, or the status that says why none does. */
export function routedServiceOrStatus(
  site: PortRoutes,
  line: string,
  headers: Record<string, string> = {},
): string | number {
  const [url = '', method = 'GET'] = line.split(' ').toReversed();
  const { hostname: host, pathname: path, search } = new URL(`http://${url}`);
  const found = findRule(site, { method, host, path, search, headers })?.backends[0]?.to;
  if (!found) return 404;
  return 'status' in found ? found.status : found.name.replaceAll(/.*\/|:.*/g, '');
}
