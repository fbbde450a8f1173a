// Finds the endpoints of a Service port. Requests go straight to the pods.
import { servingBackends, backendsOf } from '../../../../core/api/discovery/slices-of-service.ts';
import type { Upstream } from './routes.ts';
import type { RoutingLookups, NamespacedName, RoutingProblem } from './routing-lookups.ts';

/** Keyed by the values of `appProtocol` and of ingress-nginx's annotation. */
const PROTOCOLS = new Map<string, Upstream['protocol']>([
  ['kubernetes.io/h2c', 'h2c'],
  ['h2c', 'h2c'],
  ['http2', 'h2c'],
  ['grpc', 'h2c'],
  ['grpcs', 'h2'],
  ['https', 'https'],
  ['kubernetes.io/wss', 'https'],
]);

export interface ServicePortName extends NamespacedName {
  readonly port: number | string;
  /** Overrides the Service's `appProtocol`. */
  readonly protocol?: string | undefined;
}

export function findUpstream(
  wanted: ServicePortName,
  facts: RoutingLookups,
): Upstream | RoutingProblem {
  const key = `${wanted.namespace}/${wanted.name}`;
  const missing = (message: string) => ({ reason: 'BackendNotFound', message });
  const service = facts.service(wanted);
  if (!service) return missing(`the Service ${key} does not exist`);
  const { ports = [], type, externalName = '' } = service.spec ?? {};
  const port = ports.find(
    (servicePort) =>
      (servicePort.protocol ?? 'TCP') === 'TCP' &&
      [servicePort.port, servicePort.name].includes(wanted.port),
  );
  const protocol = PROTOCOLS.get((wanted.protocol ?? port?.appProtocol ?? '').toLowerCase());
  const common = { name: `${key}:${wanted.port}`, protocol: protocol ?? 'http' };
  const number = port?.port ?? wanted.port;
  if (type === 'ExternalName' && typeof number === 'number') {
    return { ...common, targets: [{ address: externalName, port: number }] };
  }
  if (!port) return missing(`the Service ${key} has no port ${wanted.port}`);
  const slices = facts.slices(wanted).filter(({ addressType }) => addressType === 'IPv4');
  const backends = servingBackends(backendsOf(slices, port.name ?? ''));
  return { ...common, targets: backends.map(({ address, port: at }) => ({ address, port: at })) };
}
