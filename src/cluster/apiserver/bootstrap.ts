// The objects that every cluster has from its first start.
import type {
  ConfigMap,
  EndpointSlice,
  Endpoints,
  Namespace,
  PriorityClass,
  Service,
} from '../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { isAlreadyExists, isNotFound } from '../../core/api/meta/status-error.ts';
import { priorityClasses } from '../../core/api/other-resources.ts';
import { resourcePath, type ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  configMaps,
  endpointSlices,
  endpoints,
  namespaces,
  services,
} from '../../core/api/resources.ts';
import { systemPriorityClasses } from '../../core/api/scheduling/priority-class-rules.ts';
import { type ApiHandler, type ApiRequest, SERVER_STARTUP_USER } from './api-request.ts';
import { FRONT_PROXY } from './identity/certificates.ts';

const SYSTEM_NAMESPACES: readonly string[] = [
  'default',
  'kube-system',
  'kube-public',
  'kube-node-lease',
];

export interface BootstrapOptions {
  readonly handler: ApiHandler;
  /** Address of the Service `kubernetes`: the first of the cluster range. */
  readonly apiServerIp: string;
  /** Port of the API server behind the Service. */
  readonly targetPort: number;
  /**
   * The address at which pods reach the API server. Absent if the server listens only on loopback,
   * which is not a valid endpoint address.
   */
  readonly endpoint?: { readonly host: string; readonly port: number } | undefined;
  /** The CAs (PEM) that verify client certificates. If absent, they are not published. */
  readonly authorities?: { readonly clientCa: string; readonly frontProxyCa: string };
}

/**
 * Creates the system namespaces and priorities and the Service `kubernetes` unless they are there
 * already.
 */
export async function bootstrapObjects(options: BootstrapOptions): Promise<void> {
  const { handler, authorities } = options;
  await bootstrapNamespaces(handler);
  await Promise.all([
    publishKubernetesService(options),
    ...[...systemPriorityClasses.keys()].map((name) =>
      ensure(handler, priorityClasses, priorityClassObject(name)),
    ),
    ...(authorities ? [publishAuthorities(handler, authorities)] : []),
  ]);
}

async function bootstrapNamespaces(handler: ApiHandler): Promise<void> {
  // Write concurrently, so that all writes share one disk commit.
  await Promise.all(
    SYSTEM_NAMESPACES.map((name) => ensure(handler, namespaces, namespaceObject(name))),
  );
}

/** Publishes the Service `kubernetes` and its endpoints. */
export async function publishKubernetesService(options: BootstrapOptions): Promise<void> {
  const { handler, apiServerIp, targetPort, endpoint } = options;
  await Promise.all([
    ensure(handler, services, kubernetesService(apiServerIp, targetPort)),
    ...(endpoint ? advertise(handler, endpoint) : withdraw(handler)),
  ]);
}

/** What extension API servers need to identify the user of a request that we proxy. */
function authenticationMap(
  authorities: NonNullable<BootstrapOptions['authorities']>,
): ConfigMap & { data: Record<string, string> } {
  const list = (text: string) => JSON.stringify([text]);
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'extension-apiserver-authentication', namespace: 'kube-system' },
    data: {
      'client-ca-file': authorities.clientCa,
      'requestheader-allowed-names': list(FRONT_PROXY),
      'requestheader-client-ca-file': authorities.frontProxyCa,
      'requestheader-extra-headers-prefix': list('X-Remote-Extra-'),
      'requestheader-group-headers': list('X-Remote-Group'),
      'requestheader-uid-headers': list('X-Remote-Uid'),
      'requestheader-username-headers': list('X-Remote-User'),
    },
  };
}

function publishAuthorities(
  handler: ApiHandler,
  authorities: NonNullable<BootstrapOptions['authorities']>,
): Promise<void> {
  const map = authenticationMap(authorities);
  return publish(handler, { resource: configMaps, object: map, facts: { data: map.data } });
}

/** The name of the API server's Service, Endpoints and EndpointSlice. */
export const API_SERVICE_NAME = { namespace: 'default', name: 'kubernetes' };

/**
 * Publishes the API server's address in the Endpoints and EndpointSlice of the Service
 * `kubernetes`.
 */
function advertise(
  handler: ApiHandler,
  { host, port }: NonNullable<BootstrapOptions['endpoint']>,
): Promise<void>[] {
  const ports = [{ name: 'https', port, protocol: 'TCP' }];
  const subsets = { subsets: [{ addresses: [{ ip: host }], ports }] };
  const legacy: Endpoints = {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: {
      ...API_SERVICE_NAME,
      labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' },
    },
    ...subsets,
  };
  const ready = { endpoints: [{ addresses: [host], conditions: { ready: true } }], ports };
  const slice: EndpointSlice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      ...API_SERVICE_NAME,
      labels: { 'kubernetes.io/service-name': API_SERVICE_NAME.name },
    },
    addressType: 'IPv4',
    ...ready,
  };
  return [
    publish(handler, { resource: endpoints, object: legacy, facts: subsets }),
    publish(handler, { resource: endpointSlices, object: slice, facts: ready }),
  ];
}

/** Deletes the endpoints that an earlier server has published. */
function withdraw(handler: ApiHandler): Promise<void>[] {
  return [endpoints, endpointSlices].map(async (resource) => {
    try {
      await handler(request('DELETE', resourcePath(resource, API_SERVICE_NAME), undefined));
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  });
}

/** Creates an object, or patches an existing one with `facts`, which can change between starts. */
async function publish(
  handler: ApiHandler,
  options: { resource: ResourceDefinition; object: KubernetesObject; facts: object },
): Promise<void> {
  const { resource, object, facts } = options;
  const { name = '', namespace = '' } = object.metadata;
  if (await ensure(handler, resource, object)) return;
  const patch = request('PATCH', resourcePath(resource, { namespace, name }), facts);
  await handler({ ...patch, contentType: 'application/merge-patch+json' });
}

function namespaceObject(name: string): Namespace {
  return { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
}

function priorityClassObject(name: string): PriorityClass {
  const apiVersion = 'scheduling.k8s.io/v1';
  const facts = systemPriorityClasses.get(name) ?? { value: 0 };
  return { apiVersion, kind: 'PriorityClass', metadata: { name }, ...facts };
}

function kubernetesService(clusterIP: string, targetPort: number): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: 'kubernetes',
      namespace: 'default',
      labels: { component: 'apiserver', provider: 'kubernetes' },
    },
    spec: {
      clusterIP,
      ports: [{ name: 'https', port: 443, protocol: 'TCP', targetPort }],
    },
  };
}

/** Creates the object if it is missing, and returns true in that case. */
async function ensure(
  handler: ApiHandler,
  resource: ResourceDefinition,
  object: KubernetesObject,
): Promise<boolean> {
  const { name = '', namespace = '' } = object.metadata;
  try {
    await handler(request('GET', resourcePath(resource, { namespace, name }), undefined));
    return false;
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  try {
    await handler(request('POST', resourcePath(resource, { namespace }), object));
    return true;
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return false;
  }
}

function request(method: string, path: string, body: object | undefined): ApiRequest {
  return {
    method,
    path,
    query: new URLSearchParams(),
    user: SERVER_STARTUP_USER,
    body,
    contentType: '',
    userAgent: 'ordinal-bootstrap',
    signal: () => new AbortController().signal,
  };
}
