// Sets of IPv4 addresses as numeric ranges, so that no user-supplied text reaches the rules.
import type { IPBlock } from '../../../../core/api/generated/types.ts';
import { canonicalIp, ipv4Number } from '../../../../core/api/meta/ip-address.ts';

/** An inclusive range. */
export type AddressRange = readonly [first: number, last: number];

export const EVERY_ADDRESS: AddressRange = [0, 2 ** 32 - 1];

/** Returns undefined unless the text is an IPv4 address. */
export function addressNumber(text: string): number | undefined {
  return ipv4Number(canonicalIp(text));
}

/** Returns no ranges for an IPv6 block. */
export function blockRanges({ cidr, except = [] }: IPBlock): AddressRange[] {
  return except.flatMap(cidrRanges).reduce(without, cidrRanges(cidr));
}

/**
 * Converts a CIDR to an address range. Tolerates host bits after the prefix and IPv4 written as
 * IPv6, which stored policies may have.
 */
function cidrRanges(cidr: string): AddressRange[] {
  const [address = '', prefix] = cidr.split('/');
  const number = addressNumber(address);
  const freeBits = (address.includes(':') ? 128 : 32) - Number(prefix);
  if (number === undefined || !(freeBits >= 0 && freeBits <= 32)) return [];
  const first = number - (number % 2 ** freeBits);
  return [[first, first + 2 ** freeBits - 1]];
}

function without(ranges: readonly AddressRange[], [from, to]: AddressRange): AddressRange[] {
  return ranges
    .flatMap(([first, last]): AddressRange[] => [
      [first, Math.min(last, from - 1)],
      [Math.max(first, to + 1), last],
    ])
    .filter(([first, last]) => first <= last);
}

/** Sorts and merges ranges, because the kernel rejects overlapping ones. */
export function mergeRanges(ranges: readonly AddressRange[]): AddressRange[] {
  const result: [number, number][] = [];
  for (const [first, last] of ranges.toSorted(([one], [other]) => one - other)) {
    const previous = result.at(-1);
    if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else result.push([first, last]);
  }
  return result;
}

export function isInRanges(ranges: readonly AddressRange[], number: number | undefined): boolean {
  return number !== undefined && ranges.some(([first, last]) => first <= number && number <= last);
}
