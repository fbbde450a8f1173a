// IP addresses and CIDR ranges, as strict as upstream has been since 1.36.
import type { StatusCause } from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import { invalidValue, type FieldPath } from '../../meta/field-errors.ts';
import {
  canonicalIp,
  isIpv4,
  isIpv6,
  isIpv4Mapped,
  parseIp,
  type Address,
} from '../../meta/ip-address.ts';
import type { Causes } from '../field-rules.ts';
import { LOOPBACK_NETWORKS, SHARED_LOOPBACK_NETWORK } from '../node/pod-network.ts';

const BAD_IP = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)';
const BAD_CIDR = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';

/** Validates an IP address in a legacy field. Values in `known` are accepted unchanged. */
export function validateIp(
  text: string | undefined,
  path: FieldPath,
  known: readonly string[] = [],
): Causes {
  const value = text ?? '';
  if (known.includes(value)) return [];
  const address = parseIp(value);
  const causes: StatusCause[] = [];
  if (address === undefined) {
    causes.push(invalidValue(path, value, BAD_IP));
    return causes;
  }
  if (hasLeadingZero(value)) causes.push(invalidValue(path, value, 'must not have leading 0s'));
  if (isIpv4Mapped(address))
    causes.push(invalidValue(path, value, 'must not be an IPv4-mapped IPv6 address'));
  return causes;
}

/** An address that must also be in its shortest form. */
export function validateCanonicalIp(text: string, path: FieldPath): Causes {
  const causes = [...validateIp(text, path)];
  const found: StatusCause[] = [];
  addAll(found, causes);
  const canonical = canonicalIp(text);
  if (causes.length === 0 && text !== canonical) {
    found.push(invalidValue(path, text, `must be in canonical form ("${canonical}")`));
  }
  return found;
}

function hasLeadingZero(text: string): boolean {
  const dotted = text.slice(text.lastIndexOf(':') + 1);
  return dotted.includes('.') && dotted.split('.').some((part) => /^0[0-9]/.test(part));
}

/** Unlike upstream, we accept the loopback addresses of pods that are plain processes. */
const isOfPlainPods = (network: string) =>
  network === SHARED_LOOPBACK_NETWORK || LOOPBACK_NETWORKS.includes(network);

/** An address that can be an endpoint: not unspecified, loopback or link-local. */
export function validateEndpointIp(text: string, path: FieldPath): Causes {
  const address = parseIp(text);
  const causes: StatusCause[] = [];
  if (address === undefined) {
    causes.push(invalidValue(path, text, 'must be a valid IP address'));
    return causes;
  }
  const [first = 0, second = 0, third = 0] = isIpv4Mapped(address) ? address.slice(12) : address;
  const four = address.length === 4 || isIpv4Mapped(address);
  if (address.every((byte) => byte === 0)) {
    causes.push(invalidValue(path, text, `may not be unspecified (${text})`));
  }
  const loopback = address.slice(0, -1).every((byte) => byte === 0) && address.at(-1) === 1;
  if (four ? first === 127 && !isOfPlainPods(`127.${second}.0.0/16`) : loopback) {
    const message = 'may not be in the loopback range (127.0.0.0/8, ::1/128)';
    causes.push(invalidValue(path, text, message));
  }
  if (four ? first === 169 && second === 254 : first === 0xfe && (second & 0xc0) === 0x80) {
    const message = 'may not be in the link-local range (169.254.0.0/16, fe80::/10)';
    causes.push(invalidValue(path, text, message));
  }
  const multicast = first === 224 && second === 0 && third === 0;
  if (four ? multicast : first === 0xff && (second & 0x0f) === 2) {
    const message = 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)';
    causes.push(invalidValue(path, text, message));
  }
  return causes;
}

/** True for a CIDR, including legacy notations that new fields reject. */
export function parsesAsCidr(text: string): boolean {
  const [ip = '', bits = '', ...rest] = text.split('/');
  const address = parseIp(ip);
  if (address === undefined || rest.length > 0 || !/^[0-9]{1,3}$/.test(bits)) return false;
  return Number(bits) <= address.length * 8;
}

/** Validates a CIDR. Values in `known` are accepted unchanged. */
export function validateCidr(text: string, path: FieldPath, known: readonly string[] = []): Causes {
  if (known.includes(text)) return [];
  const [ip = '', bits = ''] = text.split('/');
  const address = parseIp(ip);
  const causes: StatusCause[] = [];
  if (address === undefined || !parsesAsCidr(text)) {
    causes.push(invalidValue(path, text, BAD_CIDR));
    return causes;
  }
  const size = Number(bits);
  if (hasLeadingZero(ip) || /^0[0-9]/.test(bits)) {
    causes.push(invalidValue(path, text, 'must not have leading 0s in IP or prefix length'));
  } else if (isIpv4Mapped(address)) {
    causes.push(invalidValue(path, text, 'must not have an IPv4-mapped IPv6 address'));
  } else if (hasHostBits(address, size)) {
    causes.push(invalidValue(path, text, 'must not have bits set beyond the prefix length'));
  }
  return causes;
}

/** Validates a CIDR that must be canonical. */
export function validateCanonicalCidr(text: string, path: FieldPath): Causes {
  const causes = [...validateCidr(text, path)];
  const found: StatusCause[] = [];
  addAll(found, causes);
  const [ip = '', bits = ''] = text.split('/');
  const canonical = `${canonicalIp(ip)}/${bits}`;
  if (causes.length === 0 && text !== canonical) {
    found.push(invalidValue(path, text, `must be in canonical form ("${canonical}")`));
  }
  return found;
}

/**
 * Validates an interface address in CIDR form, such as `10.9.8.7/24`. It must be in canonical form.
 */
export function validateInterfaceAddress(text: string, path: FieldPath): Causes {
  const example = '(e.g. 10.9.8.7/24 or 2001:db8::1/64)';
  if (!parsesAsCidr(text)) {
    return [invalidValue(path, text, `must be a valid address in CIDR form, ${example}`)];
  }
  const [ip = '', bits = ''] = text.split('/');
  const mappedBits = isIpv4Mapped(parseIp(ip) ?? []) ? 96 : 0;
  const canonical = `${canonicalIp(ip)}/${Number(bits) - mappedBits}`;
  if (text === canonical) return [];
  return [invalidValue(path, text, `must be in canonical form ("${canonical}")`)];
}

/** True if the CIDR `inner` is a strict subset of `outer`. Both must be well-formed. */
export function isStrictSubnet(inner: string, outer: string): boolean {
  const [innerIp = '', innerBits] = inner.split('/');
  const [outerIp = '', outerBits] = outer.split('/');
  const address = parseIp(innerIp);
  const base = parseIp(outerIp);
  if (!address || !base || address.length !== base.length) return false;
  const differing = address.map((byte, index) => byte ^ (base[index] ?? 0));
  const size = Number(outerBits);
  const inside = differing.every((byte, i) => {
    const covered = Math.min(8, Math.max(0, size - i * 8));
    return (byte & ~(0xff >> covered) & 0xff) === 0;
  });
  return inside && Number(innerBits) > size;
}

function hasHostBits(address: Address, size: number): boolean {
  return address.some((byte, i) => {
    const covered = Math.min(8, Math.max(0, size - i * 8));
    return (byte & (0xff >> covered)) !== 0;
  });
}

/** True for one IPv4 and one IPv6 address. */
export function isDualStack(addresses: readonly string[]): boolean {
  return addresses.some(isIpv4) && addresses.some(isIpv6);
}
