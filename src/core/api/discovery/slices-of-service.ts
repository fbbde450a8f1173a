// How endpoint slices belong to their Service (SS-905), and who answers behind it: the one answer
// for names, for traffic and for the API server.
import type { Endpoint, EndpointSlice } from '../generated/types.ts';
import { namespaceOf } from '../meta/object.ts';

export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name';
/** On slices that are for names only. */
export const HEADLESS_LABEL = 'service.kubernetes.io/headless';

/** `namespace/name` of the Service that a slice belongs to. */
export function serviceKeyOf(slice: EndpointSlice): string {
  return `${namespaceOf(slice)}/${slice.metadata.labels?.[SERVICE_NAME_LABEL] ?? ''}`;
}

/** What is not said is true. */
export function isReady({ conditions }: Endpoint): boolean {
  return conditions?.ready !== false;
}

/** Its pod ends, and answers until it has. */
function isEnding({ conditions }: Endpoint): boolean {
  return conditions?.terminating === true && conditions.serving !== false;
}

/** An endpoint at one port of a Service. */
export interface Backend {
  readonly address: string;
  readonly port: number;
  readonly endpoint: Endpoint;
}

/** All that stand behind the port of that name, ready or not; each address once. */
export function backendsOf(slices: readonly EndpointSlice[], portName: string): Backend[] {
  const backends = new Map<string, Backend>();
  for (const { endpoints, ports } of slices) {
    // A slice without any has null there.
    const port = (ports ?? []).find(({ name = '' }) => name === portName)?.port;
    for (const endpoint of port === undefined ? [] : (endpoints ?? [])) {
      const [address] = endpoint.addresses; // the others are the same pod's
      if (port === undefined || address === undefined) continue;
      const known = backends.get(`${address} ${port}`);
      // A pod that moves between slices is in both for a moment.
      if (known && isReady(known.endpoint)) continue;
      backends.set(`${address} ${port}`, { address, port, endpoint });
    }
  }
  return [...backends.values()];
}

/** Who is asked: those that are ready; if there are none, those that end and still answer. */
export function answering(backends: readonly Backend[]): Backend[] {
  const ready = backends.filter(({ endpoint }) => isReady(endpoint));
  return ready.length > 0 ? ready : backends.filter(({ endpoint }) => isEnding(endpoint));
}
