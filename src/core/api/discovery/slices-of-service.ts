// Finds the EndpointSlices and backends of a Service (SS-905), for DNS, traffic and the API server.
import type { Endpoint, EndpointSlice } from '../generated/types.ts';
import { namespaceOf } from '../meta/object.ts';

export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';
/** Marks the slices of a headless Service, which only DNS uses. */
export const HEADLESS_LABEL = 'service.kubernetes.io/headless';

/** `namespace/name` of the Service that a slice belongs to. */
export function serviceKeyOf(slice: EndpointSlice): string {
  return `${namespaceOf(slice)}/${slice.metadata.labels?.[SERVICE_NAME_LABEL] ?? ''}`;
}

/** An unset `ready` condition counts as true. */
export function isReady({ conditions }: Endpoint): boolean {
  return conditions?.ready !== false;
}

/** True for a terminating endpoint that is still serving. */
function isEnding({ conditions }: Endpoint): boolean {
  return conditions?.terminating === true && conditions.serving !== false;
}

/** An endpoint at one port of a Service. */
export interface Backend {
  readonly address: string;
  readonly port: number;
  readonly endpoint: Endpoint;
}

/** The distinct backends of a named port, ready or not. */
export function backendsOf(slices: readonly EndpointSlice[], portName: string): Backend[] {
  const backends = new Map<string, Backend>();
  for (const { endpoints, ports } of slices) {
    // `ports` is null in a slice without ports.
    const port = (ports ?? []).find(({ name = '' }) => name === portName)?.port;
    for (const endpoint of port === undefined ? [] : (endpoints ?? [])) {
      const [address] = endpoint.addresses; // further addresses belong to the same pod
      if (port === undefined || address === undefined) continue;
      const known = backends.get(`${address} ${port}`);
      // A pod that moves between slices is in both for a moment.
      if (known && isReady(known.endpoint)) continue;
      backends.set(`${address} ${port}`, { address, port, endpoint });
    }
  }
  return [...backends.values()];
}

/**
 * The backends that get traffic: the ready ones, or else those that are terminating but serving.
 */
export function servingBackends(backends: readonly Backend[]): Backend[] {
  const ready = backends.filter(({ endpoint }) => isReady(endpoint));
  return ready.length > 0 ? ready : backends.filter(({ endpoint }) => isEnding(endpoint));
}
