// Connects the API server to a Service by dialing its pods through their kubelets. This works in
// every runtime, and before the Service has an address.
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import {
  servingBackends,
  backendsOf,
  SERVICE_NAME_LABEL,
  type Backend,
} from '../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice, Pod, Service } from '../../core/api/generated/types.ts';
import { endpointSlices, pods, services } from '../../core/api/resources.ts';
import type { Store } from '../storage/store.ts';
import type { NodeDialer, OutsideDialer } from './dialers.ts';
import type { ExtraCaSource } from './identity/trust.ts';
import { getObject, listObjects } from './registry/object-store.ts';

export interface ServiceNetwork {
  readonly store: Store;
  readonly dialNode: NodeDialer;
  /** Connects to hosts outside the cluster. Default: a direct connection. */
  readonly dialOutside?: OutsideDialer | undefined;
  /** Additional trusted CAs. Default: none. */
  readonly moreAuthorities?: ExtraCaSource | undefined;
}

export interface ServiceEndpoint {
  /** The host and port to connect to, unless `dial` is set. */
  readonly host: string;
  readonly port: number;
  /** Opens a byte stream through a node, or through the host. */
  readonly dial?: () => Promise<Duplex>;
}

/** A Service and one of its ports. */
export interface ServiceTarget {
  readonly namespace: string;
  readonly name: string;
  /** Default: 443. */
  readonly port?: number | undefined;
}

export const HTTPS_PORT = 443;

/** An endpoint outside the cluster. */
export function externalEndpoint(
  { host, port }: { host: string; port: number },
  network: ServiceNetwork,
): ServiceEndpoint {
  const dial = network.dialOutside?.(host, port);
  return { host, port, ...(dial ? { dial } : {}) };
}

/**
 * Returns the Service's first endpoint, whose `dial` falls back to the other endpoints if the
 * connection fails. Throws Error with upstream's message if the Service has no endpoint.
 */
export function findServiceEndpoint(
  { namespace, name, port = HTTPS_PORT }: ServiceTarget,
  network: ServiceNetwork,
): ServiceEndpoint {
  const target = { resource: services, namespace, name };
  const found = getObject<Service>(network.store, target)?.object;
  if (!found) throw new Error(`service ${JSON.stringify(name)} not found`);
  const { type, externalName = '', ports = [] } = found.spec ?? {};
  if (type === 'ExternalName') return externalEndpoint({ host: externalName, port }, network);
  // Check the protocol too, because a UDP port may have the same number.
  const wanted = ports.find((own) => own.port === port && (own.protocol ?? 'TCP') === 'TCP');
  if (!wanted) throw new Error(`no service port ${port} found for service ${JSON.stringify(name)}`);
  const slices = slicesOf(network.store, { namespace, name });
  const backends = servingBackends(backendsOf(slices, wanted.name ?? ''));
  const [first] = backends;
  if (!first) throw new Error(`no endpoints available for service ${JSON.stringify(name)}`);
  const place = { namespace, network };
  const dial = () => dialFirst(backends.map((backend) => () => dialBackend(backend, place)));
  return { host: first.address, port: first.port, dial };
}

/** The endpoint slices of a Service. */
export function slicesOf(
  store: Store,
  { namespace, name }: Pick<ServiceTarget, 'namespace' | 'name'>,
): EndpointSlice[] {
  const slices = listObjects<EndpointSlice>(store, endpointSlices, namespace);
  return slices.filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === name);
}

/**
 * Tries each dial function in order, and returns the first connection. If all fail, throws the
 * first error.
 */
async function dialFirst(ways: readonly (() => Promise<Duplex>)[]): Promise<Duplex> {
  const failures: unknown[] = [];
  for (const dial of ways) {
    try {
      return await dial();
    } catch (error) {
      failures.push(error);
    }
  }
  throw failures[0];
}

/** Dials through the pod's kubelet, or directly if the endpoint is not a pod of this cluster. */
async function dialBackend(
  { address: host, port, endpoint: { targetRef } }: Backend,
  { namespace, network }: { namespace: string; network: ServiceNetwork },
): Promise<Duplex> {
  const { kind, name = '' } = targetRef ?? {};
  const target = { resource: pods, namespace, name };
  const pod = kind === 'Pod' ? getObject<Pod>(network.store, target)?.object : undefined;
  const nodeName = pod?.spec?.nodeName ?? '';
  if (nodeName !== '') return network.dialNode(nodeName).dial({ namespace, pod: name }, port);
  return (externalEndpoint({ host, port }, network).dial ?? (() => open(host, port)))();
}

function open(host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    socket.once('connect', () => resolve(socket.off('error', reject)));
    socket.once('error', reject);
  });
}
