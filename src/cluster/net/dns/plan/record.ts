// Resource records of the cluster DNS; names are lower case and without the final dot.
import { parseIp } from '../../../../core/api/meta/ip-address.ts';

export interface AddressRecord {
  readonly name: string;
  readonly type: 'A' | 'AAAA';
  readonly address: string;
  /**
   * If set, the name also has an SRV record for each of `ports`. These records point to `target`,
   * which resolves to this record's address.
   */
  readonly serves?: { readonly target: string; readonly ports: readonly number[] };
}

export type DnsRecord =
  | AddressRecord
  /** The name exists, without a record. */
  | { readonly name: string; readonly type: 'none' }
  | { readonly name: string; readonly type: 'CNAME' | 'PTR'; readonly target: string }
  | { readonly name: string; readonly type: 'TXT'; readonly text: string };

/** The DNS zone of multi-cluster Services. KEP-1645 allows no other name. */
export const CLUSTERSET_ZONE = 'clusterset.local';

/** The name under which an address is looked up backwards (RFC 1035 3.5, RFC 3596 2.5). */
export function reverseName(address: string): string {
  if (!address.includes(':')) return `${address.split('.').reverse().join('.')}.in-addr.arpa`;
  const digits = (parseIp(address) ?? [])
    .map((byte) => byte.toString(16).padStart(2, '0'))
    .join('');
  return `${digits.split('').reverse().join('.')}.ip6.arpa`;
}

/** A record for an address of either family. */
export function addressRecord(
  name: string,
  address: string,
  serves?: AddressRecord['serves'],
): AddressRecord {
  return { name, type: address.includes(':') ? 'AAAA' : 'A', address, ...(serves && { serves }) };
}
