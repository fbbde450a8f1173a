// What of an owner's traffic the machine can carry where pods are plain processes of it: a program
// that listens on all addresses wants its port at each, so no door may be there before it.
import { NO_TRAFFIC, type Traffic } from './traffic.ts';

const LOOPBACK = '127.0.0.1';

export interface PlainTraffic {
  readonly traffic: Traffic;
  /** Why the others are closed. */
  readonly problems: readonly string[];
}

export function plainTraffic(owner: string, { ports }: Traffic): PlainTraffic {
  // A port that a pod wants of its node is opened by its own program.
  if (!owner.startsWith('Service ')) return { traffic: NO_TRAFFIC, problems: [] };
  const problems: string[] = [];
  const carried = ports.flatMap((port) => {
    const outside = port.outside.filter((at) => {
      const canOpen = at.address === LOOPBACK && port.protocol === 'tcp';
      if (!canOpen) problems.push(`${at.address}:${at.port} ${CLOSED}`);
      return canOpen && !port.targets.some((target) => target.port === at.port);
    });
    return outside.length > 0 ? [{ ...port, inside: [], outside }] : [];
  });
  return { traffic: { virtual: [], ports: carried }, problems };
}

const CLOSED =
  'is not opened because pods run as plain processes (see `ordinal doctor`); only TCP ' +
  'node ports are available';
