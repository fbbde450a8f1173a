// Ports of the nodes that the machine has under another number, as kind's `extraPortMappings`.
import type { PortTraffic, Target, Traffic } from './traffic.ts';

export interface PortMapping {
  readonly protocol: PortTraffic['protocol'];
  /** A `nodePort` or a `hostPort`. */
  readonly nodePort: number;
  /** On the machine's loopback. */
  readonly at: Target;
}

const LOOPBACK = '127.0.0.1';

/** A port is only where it is mapped to: its own number may be for root, or taken. */
export function mapPorts(traffic: Traffic, mappings: readonly PortMapping[]): Traffic {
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

/** Where the machine has a port of TCP, if it is mapped. */
export const mappedPort = (
  port: number,
  mappings: readonly PortMapping[] = [],
): number | undefined =>
  mappings.find(({ protocol, nodePort }) => protocol === 'tcp' && nodePort === port)?.at.port;
