// Computes the endpoints and ports of a Service from its pods (SS-902 … SS-904).
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import type {
  ContainerPort,
  Endpoint,
  EndpointSlicePort,
  Pod,
  Service,
  ServicePort,
} from '../../../../core/api/generated/types.ts';
import { isConditionTrue } from '../../../../core/api/meta/conditions.ts';
import { isTerminating, nameOf, namespaceOf, uidOf } from '../../../../core/api/meta/object.ts';

/** Endpoints that share one list of ports; a named target port may differ from pod to pod. */
export interface PortGroup {
  readonly ports: readonly EndpointSlicePort[];
  readonly endpoints: readonly Endpoint[];
}

/** SS-902: true if the pod can be an endpoint, because it has an IP address and has not ended. */
export function isBehindService(pod: Pod): boolean {
  const { phase, podIP } = pod.status ?? {};
  return (podIP ?? '') !== '' && phase !== 'Failed' && phase !== 'Succeeded';
}

export function isPodReady(pod: Pod): boolean {
  return isConditionTrue(pod.status?.conditions, 'Ready');
}

/**
 * A fingerprint of the pod state that affects endpoints. It is empty if the pod cannot be an
 * endpoint.
 */
export function endpointFingerprint(pod: Pod | undefined): string {
  if (!pod || !isBehindService(pod)) return '';
  const facts = [uidOf(pod), pod.status?.podIP, pod.spec?.nodeName];
  return [...facts, isPodReady(pod), isTerminating(pod)].join();
}

/** SS-903: only a pod whose subdomain is the Service has a hostname. */
export function endpointHostname(service: Service, pod: Pod): string | undefined {
  const { hostname = '', subdomain } = pod.spec ?? {};
  return hostname !== '' && subdomain === nameOf(service) ? hostname : undefined;
}

/** SS-904: builds a pod's endpoint, with its separate ready, serving and terminating conditions. */
function toEndpoint(service: Service, pod: Pod): Endpoint {
  const serving = isPodReady(pod);
  const terminating = isTerminating(pod);
  const published = service.spec?.publishNotReadyAddresses === true;
  const hostname = endpointHostname(service, pod);
  const nodeName = pod.spec?.nodeName;
  return {
    addresses: [pod.status?.podIP ?? ''],
    conditions: { ready: published || (serving && !terminating), serving, terminating },
    ...(hostname === undefined ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    targetRef: {
      kind: 'Pod',
      namespace: namespaceOf(pod),
      name: nameOf(pod),
      uid: uidOf(pod),
    },
  };
}

/** The pod's port that a Service port leads to; undefined when the pod has no port of that name. */
export function targetPortOf(servicePort: ServicePort, pod: Pod): number | undefined {
  const target = servicePort.targetPort ?? servicePort.port;
  if (typeof target === 'number') return target === 0 ? servicePort.port : target;
  const protocol = servicePort.protocol ?? 'TCP';
  const named = ({ name, protocol: own = 'TCP' }: ContainerPort) =>
    name === target && own === protocol;
  return containerAndSidecarPorts(pod).find(named)?.containerPort;
}

function portsOf(service: Service, pod: Pod): EndpointSlicePort[] {
  return (service.spec?.ports ?? []).flatMap((servicePort) => {
    const port = targetPortOf(servicePort, pod);
    if (port === undefined) return [];
    const { name = '', protocol = 'TCP', appProtocol } = servicePort;
    return [{ name, port, protocol, ...(appProtocol === undefined ? {} : { appProtocol }) }];
  });
}

/** A key that is equal for port lists with the same ports, in any order. */
export function portKey(ports: readonly EndpointSlicePort[]): string {
  const texts = ports.map(({ name, port, protocol, appProtocol }) =>
    JSON.stringify([name ?? '', port ?? 0, protocol ?? 'TCP', appProtocol ?? '']),
  );
  return texts.sort().join();
}

/**
 * Groups the endpoints of `pods` by their ports, ordered by pod name. `pods` must already match the
 * Service's selector.
 */
export function groupEndpoints(
  service: Service,
  pods: readonly Pod[],
  nodeExists: (name: string) => boolean,
): PortGroup[] {
  const groups = new Map<string, { ports: EndpointSlicePort[]; endpoints: Endpoint[] }>();
  const published = service.spec?.publishNotReadyAddresses === true;
  // A headless Service has DNS records for all its pods, whatever their ports.
  const needsPort = (service.spec?.ports ?? []).length > 0 && service.spec?.clusterIP !== 'None';
  for (const pod of pods.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))) {
    if (!isBehindService(pod)) continue;
    const node = pod.spec?.nodeName ?? '';
    // SS-915: skip pods on deleted nodes.
    if (!published && node !== '' && !nodeExists(node)) continue;
    const ports = portsOf(service, pod);
    if (ports.length === 0 && needsPort) continue;
    const key = portKey(ports);
    const group = groups.get(key) ?? { ports, endpoints: [] };
    groups.set(key, group);
    group.endpoints.push(toEndpoint(service, pod));
  }
  return [...groups.values()];
}
