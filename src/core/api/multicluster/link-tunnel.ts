// The configuration and state of the tunnel between two embedded clusters, in their link's Secret.
import { isPodNetwork } from '../core/node/pod-network.ts';
import type { Secret } from '../generated/types.ts';
import { isJsonObject } from '../meta/object.ts';
import { LINK_NUMBER_MAX, type LinkedPodNetworkMapping } from './stand-ins.ts';

export interface LinkTunnel {
  /** PEM: the CA of this link, and the certificate that it has issued to this cluster. */
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  /** The name in the other cluster's certificate. */
  readonly peerName: string;
  /** The number of the link in this cluster; see stand-ins.ts. */
  readonly number: number;
  /**
   * The address on which this cluster listens; port 0 picks a free port. Absent if this cluster is
   * unreachable and only dials out.
   */
  readonly listen?: TunnelAddress;
  /**
   * The address of the other cluster. The port is 0 until that cluster has reported it. Absent if
   * that cluster is unreachable.
   */
  readonly dial?: TunnelAddress;
}

export interface TunnelAddress {
  readonly host: string;
  readonly port: number;
}

export interface TunnelState {
  readonly isUp: boolean;
  /** Why the tunnel is down, or which traffic it does not carry. */
  readonly message?: string;
  /** Whether this cluster is listening. Absent if it has not tried yet, or only dials out. */
  readonly isListening?: boolean;
  /** The ports on which this cluster and the other cluster listen, or last listened. */
  readonly port?: number;
  readonly peerPort?: number;
  /** The pods of the other cluster, as it last reported them. */
  readonly pods?: LinkedPodNetworkMapping;
}

export const STATE_ANNOTATION = 'ordinal.dev/link-state';

/** Returns undefined for an incomplete configuration. */
export function parseTunnel(text: string): LinkTunnel | undefined {
  const value = parseObject(text);
  if (!value) return undefined;
  const { ca, certificate, key, peerName, number, listen, dial } = value;
  const isAddress = (address: unknown) =>
    address === undefined ||
    (isJsonObject(address) && typeof address['host'] === 'string' && isPort(address['port']));
  const isWhole =
    [ca, certificate, key, peerName].every((field) => typeof field === 'string') &&
    isBetween(number, 1, LINK_NUMBER_MAX) &&
    [listen, dial].every(isAddress);
  return isWhole ? (value as unknown as LinkTunnel) : undefined;
}

/** Returns undefined until a server has reported a state. */
export function tunnelStateOf({ metadata }: Secret): TunnelState | undefined {
  const value = parseObject(metadata.annotations?.[STATE_ANNOTATION] ?? '');
  if (!value) return undefined;
  const { isUp, message, isListening, port, peerPort, pods } = value;
  const { network, knownAs } = isJsonObject(pods) ? pods : {};
  return {
    isUp: isUp === true,
    ...(typeof message === 'string' && { message }),
    ...(typeof isListening === 'boolean' && { isListening }),
    ...(isPort(port) && { port }),
    ...(isPort(peerPort) && { peerPort }),
    ...(isPodNetwork(network) && typeof knownAs === 'string' && { pods: { network, knownAs } }),
  };
}

const isBetween = (value: unknown, least: number, most: number): value is number =>
  Number.isInteger(value) && Number(value) >= least && Number(value) <= most;
const isPort = (value: unknown) => isBetween(value, 0, 65_535);

function parseObject(text: string) {
  try {
    const value: unknown = JSON.parse(text);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
