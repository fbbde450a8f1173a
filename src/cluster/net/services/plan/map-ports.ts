// Maps node ports to different host ports, like kind's `extraPortMappings`.
import type { PortTraffic, TargetEndpoint, TrafficPlan } from './traffic.ts';

export interface PortMapping {
  readonly protocol: PortTraffic['protocol'];
  /** A `nodePort` or a `hostPort`. */
  readonly nodePort: number;
  /** On the machine's loopback. */
  readonly at: TargetEndpoint;
}

const LOOPBACK = '127.0.0.1';

/**
 * Applies the port mappings. A mapped node port is opened only at the host port that it is mapped
 * to, because its own number may be privileged or in use.
 */
export function mapPorts(traffic: TrafficPlan, mappings: readonly PortMapping[]): TrafficPlan {
  if (mappings.length === 0) return traffic;
  const ports = traffic.ports.map((port) => ({
    ...port,
    outside: port.outside.flatMap((own) => {
      const found = mappings.filter(
        ({ protocol, nodePort }) =>
          protocol === port.protocol && nodePort === own.port && own.address === LOOPBACK,
      );
      return found.length > 0 ? found.map(({ at }) => at) : [own];
    }),
  }));
  return { ...traffic, ports };
}

/** The host port to which a TCP port is mapped, if any. */
export const mappedPort = (
  port: number,
  mappings: readonly PortMapping[] = [],
): number | undefined =>
  mappings.find(({ protocol, nodePort }) => protocol === 'tcp' && nodePort === port)?.at.port;
