// Selects the ports that can be forwarded when pods are plain processes. A process that listens on
// all addresses needs its port to be free on each of them, so Ordinal must not listen on that port
// first.
import { isIpv4Loopback } from '../../../../core/api/meta/ip-address.ts';
import { NO_TRAFFIC, type TrafficPlan } from './traffic.ts';

const LOOPBACK = '127.0.0.1';

export interface ProcessRuntimeTraffic {
  readonly traffic: TrafficPlan;
  /** Why the remaining ports cannot be forwarded. */
  readonly problems: readonly string[];
}

export function trafficForProcessRuntime(
  owner: string,
  { ports }: TrafficPlan,
): ProcessRuntimeTraffic {
  // A pod's process opens its `hostPort` itself.
  if (!owner.startsWith('Service ')) return { traffic: NO_TRAFFIC, problems: [] };
  const problems: string[] = [];
  const carried = ports.flatMap((port) => {
    const onMachine = port.outside.filter((at) => {
      const canOpen = at.address === LOOPBACK && port.protocol === 'tcp';
      if (!canOpen) problems.push(`${at.address}:${at.port} ${CLOSED}`);
      return canOpen;
    });
    // A port without a host frontend is opened on the nodes' loopback addresses, which unlike
    // 127.0.0.1 belong to this cluster alone.
    const isForNodes = port.outside.length === 0 && port.protocol === 'tcp';
    const onNodes = isForNodes ? port.inside.filter(({ address }) => isIpv4Loopback(address)) : [];
    const outside = [...onMachine, ...onNodes].filter(
      (at) => !port.targets.some((target) => target.port === at.port),
    );
    return outside.length > 0 ? [{ ...port, inside: [], outside }] : [];
  });
  return { traffic: { virtual: [], ports: carried }, problems };
}

const CLOSED =
  'is not opened because pods run as plain processes (see `ordinal doctor`); only TCP ' +
  'node ports are available';
