// IP addresses, read and written as Go does it. Libraries for JavaScript read leading zeros as
// octal, which Kubernetes does not.

/** The 4 or 16 bytes of an address. */
export type Address = readonly number[];

/** Parses an address, and tolerates leading zeros in IPv4. Undefined if it is invalid. */
export function parseIp(text: string): Address | undefined {
  return text.includes(':') ? parseIpv6(text) : parseIpv4(text);
}

const IPV4 = /^([0-9]+)\.([0-9]+)\.([0-9]+)\.([0-9]+)$/;

function parseIpv4(text: string): Address | undefined {
  const parts = IPV4.exec(text);
  if (parts === null) return undefined;
  const bytes = [Number(parts[1]), Number(parts[2]), Number(parts[3]), Number(parts[4])];
  return bytes.every((byte) => byte <= 255) ? bytes : undefined;
}

function parseIpv6(text: string): Address | undefined {
  const halves = text.split('::');
  if (halves.length > 2) return undefined;
  const head = parseGroups(halves[0] ?? '');
  const tail = parseGroups(halves[1] ?? '');
  if (head === undefined || tail === undefined) return undefined;
  const missing = 16 - head.length - tail.length;
  if (halves.length === 1) return missing === 0 ? head : undefined;
  return missing >= 2 ? [...head, ...Array<number>(missing).fill(0), ...tail] : undefined;
}

/** The bytes of `a:b:c` or `a:b:1.2.3.4`. */
function parseGroups(text: string): number[] | undefined {
  if (text === '') return [];
  const bytes: number[] = [];
  const groups = text.split(':');
  for (const [i, group] of groups.entries()) {
    if (i === groups.length - 1 && group.includes('.')) {
      const last = parseIpv4(group);
      if (last === undefined) return undefined;
      bytes.push(...last);
    } else {
      if (!/^[0-9a-fA-F]{1,4}$/.test(group)) return undefined;
      const value = Number.parseInt(group, 16);
      bytes.push(value >> 8, value & 255);
    }
  }
  return bytes;
}

/** True for an IPv6 address that is not a mapped IPv4 one. */
export function isIpv6(text: string): boolean {
  return (
    text.includes(':') && parseIpv6(text) !== undefined && !isIpv4Mapped(parseIpv6(text) ?? [])
  );
}

/** True for an IPv4 address, mapped ones included. */
export function isIpv4(text: string): boolean {
  const address = parseIp(text);
  return address !== undefined && (address.length === 4 || isIpv4Mapped(address));
}

export function isIpv4Mapped(address: Address): boolean {
  if (address.length !== 16) return false;
  return (
    address.slice(0, 10).every((byte) => byte === 0) && address[10] === 255 && address[11] === 255
  );
}

/** The shortest form of an address (RFC 5952). */
export function canonicalIp(text: string): string {
  const address = parseIp(text);
  if (address === undefined) return text;
  if (address.length === 4) return address.join('.');
  if (isIpv4Mapped(address)) return address.slice(12).join('.');
  const groups = Array.from({ length: 8 }, (_, i) =>
    (((address[2 * i] ?? 0) << 8) | (address[2 * i + 1] ?? 0)).toString(16),
  );
  const run = longestZeroRun(groups);
  if (run.length < 2) return groups.join(':');
  const head = groups.slice(0, run.start).join(':');
  return `${head}::${groups.slice(run.start + run.length).join(':')}`;
}

function longestZeroRun(groups: readonly string[]): { start: number; length: number } {
  let best = { start: 0, length: 0 };
  let start = 0;
  for (let i = 0; i <= groups.length; i++) {
    if (groups[i] === '0') continue;
    if (i - start > best.length) best = { start, length: i - start };
    start = i + 1;
  }
  return best;
}

/** True only for the dotted form, not for a mapped address. */
export const isDottedIpv4 = (text: string): boolean => parseIpv4(text) !== undefined;

/** Returns undefined unless the text is an IPv4 address in dotted form. */
export function ipv4Number(text: string): number | undefined {
  return parseIpv4(text)?.reduce((sum, byte) => sum * 256 + byte, 0);
}

export function ipv4Text(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}

/** `network` has the form `10.0.0.0/8`. An IPv6 address is in no such network. */
export function inNetwork(address: string, network: string): boolean {
  const [base = '', bits = '32'] = network.split('/');
  const size = 2 ** (32 - Number(bits));
  const blockOf = (text: string) => Math.floor((ipv4Number(text) ?? NaN) / size);
  return blockOf(address) === blockOf(base);
}

/**
 * True for a dotted address in 127.0.0.0/8. `0127.0.0.1` does not count, because resolvers read it
 * as octal.
 */
export const isIpv4Loopback = (text: string): boolean =>
  text.startsWith('127.') && isDottedIpv4(text);

/** True for `localhost`, an address in 127.0.0.0/8, or ::1 with or without brackets. */
export function isLoopback(hostname: string): boolean {
  const host = hostname.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  return host === 'localhost' || isIpv4Loopback(host) || canonicalIp(host) === '::1';
}
