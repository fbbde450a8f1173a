// Ranges of IPv4 addresses as numbers.
import { ipv4Number, ipv4Text } from '../../../core/api/meta/ip-address.ts';
import { assert, assertDefined } from '../../../core/base/pure/assert.ts';

export interface IpRange {
  /** The network address as a number. */
  readonly base: number;
  /** The number of addresses, including the network and broadcast addresses. */
  readonly size: number;
}

/** Reads `10.96.0.0/12`; anything else is a programmer error. */
export function parseRange(text: string): IpRange {
  const [address = '', bits = ''] = text.split('/');
  const base = assertDefined(ipv4Number(address), 'address of the range');
  const size = 2 ** (32 - Number(bits));
  assert(Number.isInteger(size) && base % size === 0, `${text} is a range of IPv4 addresses`);
  return { base, size };
}

/** The address of the Service `kubernetes` in a range. */
export function firstAddressOf(cidr: string): string {
  return ipv4Text(parseRange(cidr).base + 1);
}
