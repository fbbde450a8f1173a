// Plans the traffic of one Service. As upstream, `externalTrafficPolicy` applies to pods that
// connect to another node. Traffic from the host always reaches all endpoints.
import {
  servingBackends,
  backendsOf,
  HEADLESS_LABEL,
  type Backend,
} from '../../../../core/api/discovery/slices-of-service.ts';
import type { EndpointSlice, Service, ServicePort } from '../../../../core/api/generated/types.ts';
import { isDottedIpv4 } from '../../../../core/api/meta/ip-address.ts';
import { keyOf } from '../../../../core/api/meta/object.ts';
import { NO_TRAFFIC, type PortTraffic, type TargetEndpoint, type TrafficPlan } from './traffic.ts';

export interface NodeNetwork {
  readonly name: string;
  readonly address: string;
  /** The node's pod CIDR: `10.244.1.0/24`. */
  readonly network: string;
}

export interface ServicePlanContext {
  readonly nodes: readonly NodeNetwork[];
  /** Addresses at which the cluster itself answers: those of the API and of DNS. */
  readonly served: ReadonlySet<string>;
}

/** Marks a Service that another proxy implements. */
const PROXY_NAME_LABEL = 'service.kubernetes.io/service-proxy-name';
const LOOPBACK = '127.0.0.1';
const ANYWHERE = '0.0.0.0/0';
/** Upstream's default session affinity timeout. */
const AFFINITY_SECONDS = 10_800;

/** `slices` are those that carry the Service's name. */
export function planService(
  service: Service,
  slices: readonly EndpointSlice[],
  surroundings: ServicePlanContext,
): TrafficPlan {
  const { type, clusterIP = '', clusterIPs = [clusterIP], ports = [] } = service.spec ?? {};
  if (type === 'ExternalName' || clusterIP === 'None' || clusterIP === '') return NO_TRAFFIC;
  const isFree = (address: string) => isDottedIpv4(address) && !surroundings.served.has(address);
  const cluster = clusterIPs.filter(isFree);
  const external = (service.spec?.externalIPs ?? []).filter(isFree);
  const labels = service.metadata.labels ?? {};
  if (PROXY_NAME_LABEL in labels) return { virtual: [...cluster, ...external], ports: [] };
  const reachable = slices.filter(
    ({ addressType, metadata }) =>
      addressType === 'IPv4' && !(HEADLESS_LABEL in (metadata.labels ?? {})),
  );
  const planned = ports.flatMap((port): PortTraffic[] => {
    const protocol = protocolOf(port);
    if (!protocol) return [];
    const backends = backendsOf(reachable, port.name ?? '');
    const common = {
      ...commonOf(service, port),
      protocol,
      targets: servingBackends(backends).map(at),
    };
    const isNear = service.spec?.internalTrafficPolicy === 'Local';
    const near = isNear ? { near: nearTargets(backends, surroundings.nodes) } : {};
    return [
      { ...common, inside: atPort(cluster, port.port), outside: [], ...near },
      { ...common, ...externalFrontends(service, port, external) },
      ...nodeFrontends(service, port, { backends, nodes: surroundings.nodes }).map((frontends) => ({
        ...common,
        outside: [],
        ...frontends,
      })),
    ].filter(({ inside, outside }) => inside.length + outside.length > 0);
  });
  return { virtual: [...cluster, ...external], ports: planned };
}

/**
 * A LoadBalancer's loopback address on the host is its cluster IP with the first octet replaced. It
 * is therefore stable and needs no allocation.
 */
export function balancerAddress({ spec }: Service): string | undefined {
  const { type, clusterIP = '' } = spec ?? {};
  if (type !== 'LoadBalancer' || !isDottedIpv4(clusterIP) || spec?.loadBalancerClass)
    return undefined;
  return clusterIP.replace(/^\d+/, '127');
}

function commonOf(service: Service, { name, port }: ServicePort) {
  const { sessionAffinity, sessionAffinityConfig } = service.spec ?? {};
  const affinitySeconds = sessionAffinityConfig?.clientIP?.timeoutSeconds ?? AFFINITY_SECONDS;
  return {
    name: `${keyOf(service)}/${name || port}`,
    ...(sessionAffinity === 'ClientIP' ? { affinitySeconds } : {}),
  };
}

/** The frontends of a port other than the cluster IP and the node addresses. */
function externalFrontends(
  service: Service,
  { port, nodePort = 0 }: ServicePort,
  external: readonly string[],
): Pick<PortTraffic, 'inside' | 'outside'> {
  const balancer = balancerAddress(service);
  const outside = [
    ...(nodePort !== 0 ? [{ address: LOOPBACK, port: nodePort }] : []),
    ...(balancer === undefined ? [] : [{ address: balancer, port }]),
  ];
  return { inside: [...atPort(external, port), ...outside], outside };
}

/** The node port's frontends: one for all nodes, or one per node that routes only to local pods. */
function nodeFrontends(
  { spec }: Service,
  { nodePort = 0 }: ServicePort,
  { backends, nodes }: { backends: readonly Backend[]; nodes: readonly NodeNetwork[] },
): Pick<PortTraffic, 'inside' | 'near'>[] {
  if (nodePort === 0) return [];
  const frontends = nodes.map(({ address }) => ({ address, port: nodePort }));
  if (spec?.externalTrafficPolicy !== 'Local') return [{ inside: frontends }];
  const all = servingBackends(backends).map(at);
  return nearTargets(backends, nodes).map(({ from, targets }, index) => ({
    inside: frontends.slice(index, index + 1),
    // A pod's traffic to its own node does not count as external.
    near: [
      { from, targets: all },
      { from: ANYWHERE, targets },
    ],
  }));
}

/** The local endpoints of each node. Terminating ones are used only if there are no others. */
function nearTargets(backends: readonly Backend[], nodes: readonly NodeNetwork[]) {
  return nodes.map(({ name, network }) => {
    const own = backends.filter(({ endpoint }) => endpoint.nodeName === name);
    return { from: network, targets: servingBackends(own).map(at) };
  });
}

function at({ address, port }: Backend): TargetEndpoint {
  return { address, port };
}

function atPort(addresses: readonly string[], port: number): TargetEndpoint[] {
  return addresses.map((address) => ({ address, port }));
}

function protocolOf({ protocol = 'TCP' }: ServicePort): PortTraffic['protocol'] | undefined {
  if (protocol === 'TCP') return 'tcp';
  return protocol === 'UDP' ? 'udp' : undefined;
}
