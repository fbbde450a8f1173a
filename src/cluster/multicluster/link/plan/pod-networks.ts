// Finds out whether the pod networks of two Kubernetes clusters overlap. No API has the network, so
// this goes by the ranges of the nodes and the addresses of some pods.
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { parseIp } from '../../../../core/api/meta/ip-address.ts';

/** The leading bits of a range such as `10.244.1.0/24`, or all bits of an address. */
function bitsOf(range: string): string {
  const [address = '', length] = range.split('/');
  const bits = (parseIp(address) ?? []).map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return length === undefined
    ? bits
    : bits.slice(0, bits.length - (address.includes(':') ? 128 : 32) + Number(length));
}

function intersect(one: string, other: string): boolean {
  const left = bitsOf(one);
  const right = bitsOf(other);
  return (
    one.includes(':') === other.includes(':') && (left.startsWith(right) || right.startsWith(left))
  );
}

/** Many network plugins ignore the ranges of the nodes. Only the pods' addresses count then. */
export function podRanges(nodes: readonly Node[], pods: readonly Pod[]): string[] {
  const ranges = nodes.flatMap(({ spec }) => spec?.podCIDRs ?? []);
  const addresses = pods
    .filter(({ spec, status }) => !spec?.hostNetwork && status?.phase === 'Running')
    .flatMap(({ status }) => status?.podIPs?.map(({ ip }) => ip) ?? []);
  const areUsed = addresses.every((ip) => ranges.some((range) => intersect(ip, range)));
  return areUsed ? ranges : addresses;
}

/** A range or an address of `own` that `other` uses too. */
export function sharedRange(own: readonly string[], other: readonly string[]): string | undefined {
  return own.find((range) => other.some((otherRange) => intersect(range, otherRange)));
}
