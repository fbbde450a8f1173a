// Which ports of the machine are opened for Ingresses and Gateways, and what is served at each.
import { containerAndSidecarPorts } from '../../../../core/api/core/pod/lasting-ports.ts';
import type { Pod, Service } from '../../../../core/api/generated/types.ts';
import { mergePortRoutes } from './match-request.ts';
import type { GatewayPlan } from './plan-gateways.ts';
import type { IngressPlan } from './plan-ingress.ts';
import { SCHEMES, type Scheme, type PortRoutes } from './routes.ts';

export const LOOPBACK = '127.0.0.1';

export interface PortPlan {
  readonly address: string;
  readonly port: number;
  readonly scheme: Scheme;
  readonly site: PortRoutes;
}

/**
 * Merges all routes for the shared port on 127.0.0.1, where only hosts and paths distinguish them.
 */
export function sharedPortRoutes(
  scheme: Scheme,
  { ingresses, gateways }: { ingresses: readonly IngressPlan[]; gateways: readonly GatewayPlan[] },
): PortRoutes {
  const listeners = gateways
    .flatMap((plan) => plan.listeners)
    .filter((listener) => listener.scheme === scheme);
  return mergePortRoutes([...ingresses, ...listeners].map(({ site }) => site));
}

/**
 * The ports at a Gateway's own address: its declared ports, and this host's replacements for 80 and
 * 443.
 */
export function gatewayPorts(
  { address, listeners }: GatewayPlan,
  shared: Readonly<Partial<Record<Scheme, number>>>,
): PortPlan[] {
  const byPort = new Map<number, PortPlan>();
  const add = (
    port: number | undefined,
    scheme: Scheme,
    sites: readonly { site: PortRoutes }[],
  ) => {
    if (port === undefined || byPort.has(port) || sites.length === 0) return;
    byPort.set(port, {
      address,
      port,
      scheme,
      site: mergePortRoutes(sites.map(({ site }) => site)),
    });
  };
  for (const { scheme, listener } of listeners) {
    const beside = listeners.filter(
      (other) => other.scheme && other.listener.port === listener.port,
    );
    if (scheme) add(listener.port, scheme, beside);
  }
  for (const scheme of SCHEMES) {
    add(
      shared[scheme],
      scheme,
      listeners.filter((listener) => listener.scheme === scheme),
    );
  }
  const isShared = ({ port }: PortPlan) =>
    address === LOOPBACK && Object.values(shared).includes(port);
  return [...byPort.values()].filter((planned) => !isShared(planned));
}

/**
 * The host ports that a pod needs, such as those of another Ingress controller. With the process
 * runtime, every container port is a host port.
 */
export function portsOfPod(pod: Pod, isPlain: boolean): number[] {
  if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') return [];
  return containerAndSidecarPorts(pod)
    .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    .flatMap(({ hostPort, containerPort }) => (isPlain ? containerPort : hostPort || []));
}

/**
 * The numeric target ports of a Service. They reveal ports that pods use without declaring them.
 */
export function targetPorts({ spec }: Service): number[] {
  const ports = spec?.selector ? (spec.ports ?? []) : [];
  return ports.flatMap(({ targetPort }) => (typeof targetPort === 'number' ? targetPort : []));
}
