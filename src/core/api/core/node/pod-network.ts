// The pod network of an embedded cluster, which is a private /16.

export const USUAL_POD_NETWORK = '10.244.0.0/16';

/** Describes a valid pod CIDR in error messages. */
export const VALID_POD_NETWORK_TEXT =
  'a private network of 16 bits outside 10.96.0.0/12, such as 10.245.0.0/16';

export function isPodNetwork(text: unknown): text is string {
  const found = typeof text === 'string' && /^(10|172|192)\.(0|[1-9]\d{0,2})\.0\.0\/16$/.exec(text);
  if (!found) return false;
  const second = Number(found[2]);
  if (found[1] === '172') return second >= 16 && second <= 31;
  if (found[1] === '192') return second === 168;
  // 10.96.0.0/12 is reserved for Services.
  return second < 96 || (second > 111 && second <= 255);
}

/** The first two octets of a /16 network or an address, such as `10.244.`. */
export const firstTwoOctetsOf = (address: string): string => `${address.split('.', 2).join('.')}.`;

/** The address with the same host part in the network `to`; undefined if it is not in `from`. */
export function translateAddress(address: string, from: string, to: string): string | undefined {
  const host = address.slice(firstTwoOctetsOf(from).length);
  const isInside = address.startsWith(firstTwoOctetsOf(from)) && /^\d{1,3}\.\d{1,3}$/.test(host);
  return isInside ? `${firstTwoOctetsOf(to)}${host}` : undefined;
}

/** The loopback network that all clusters of earlier releases share for their plain processes. */
export const SHARED_LOOPBACK_NETWORK = '127.244.0.0/16';

const loopbackNetworks = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, index) => `127.${first + index}.0.0/16`);

/**
 * The pod networks from which a cluster picks one if its pods are plain processes. The gap between
 * the two ranges holds the addresses of LoadBalancers and Gateways.
 */
export const LOOPBACK_NETWORKS = [...loopbackNetworks(16, 95), ...loopbackNetworks(192, 239)];
