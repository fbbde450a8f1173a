// Builds the response to a DNS query: pure, no sockets. RFC 1035, RFC 2308 (negative answers), RFC
// 6891 (EDNS).
import { decode, type Answer, type DecodedPacket, type Packet } from 'dns-packet';
import { extendsHostName } from './machine-names.ts';
import { CLUSTERSET_ZONE, type DnsRecord } from './plan/record.ts';
import type { Zone } from './zone.ts';

/**
 * The TTL of answers. It is only one second, because a name resolves to a new address when its pod
 * is replaced (SS-913).
 */
const TTL_SECONDS = 1;

const FLAG_AUTHORITATIVE = 1 << 10;
const FLAG_RECURSION_DESIRED = 1 << 8;
const FLAG_RECURSION_AVAILABLE = 1 << 7;
const RCODE = { NOERROR: 0, FORMERR: 1, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 } as const;
export type ResponseCode = keyof typeof RCODE;

/** Largest UDP answer without EDNS, and the largest we send with it (avoids fragments). */
const UDP_BYTES_DEFAULT = 512;
const UDP_BYTES_MAX = 1232;
/** Over TCP, the message length is a two-byte field. */
const TCP_BYTES_MAX = 65_535;

export interface Query {
  readonly packet: DecodedPacket;
  readonly name: string;
  readonly type: string;
  /** The largest response that the client accepts over UDP. */
  readonly udpBytesMax: number;
}

/** How long the answer may be. */
export function answerBytesMax({ udpBytesMax }: Query, transport?: 'udp' | 'tcp'): number {
  return transport === 'tcp' ? TCP_BYTES_MAX : udpBytesMax;
}

/** Returns undefined if the message is not a DNS query. */
export function readQuery(message: Buffer): Query | undefined {
  let packet: DecodedPacket;
  try {
    packet = decode(message);
  } catch {
    return undefined;
  }
  const question = packet.questions?.[0];
  if (packet.type !== 'query' || !question || packet.questions?.length !== 1) return undefined;
  const edns = packet.additionals?.find((record) => record.type === 'OPT');
  const offered = edns && 'udpPayloadSize' in edns ? edns.udpPayloadSize : UDP_BYTES_DEFAULT;
  return {
    packet,
    name: question.name.toLowerCase().replace(/\.$/, ''),
    type: question.type,
    udpBytesMax: Math.min(Math.max(offered, UDP_BYTES_DEFAULT), UDP_BYTES_MAX),
  };
}

/** The answer from the zone; undefined when the name is not ours. */
export function answerFromZone(zone: Zone, query: Query): Packet | undefined {
  if (!zone.contains(query.name)) {
    return isExtended(zone, query.name) ? response(query, 'NXDOMAIN', {}) : undefined;
  }
  if (query.type === 'SOA' && query.name === zone.authorityOf(query.name)) {
    return response(query, 'NOERROR', { answers: [startOfAuthority(query.name)] });
  }
  const found = zone.lookup(query.name, query.type);
  if (found.result !== 'records') {
    const code = found.result === 'no-name' ? 'NXDOMAIN' : 'NOERROR';
    return response(query, code, { authorities: [startOfAuthority(zone.authorityOf(query.name))] });
  }
  // Preserves the query's letter case, which some clients compare (draft-vixie-dnsext-dns0x20).
  const asked = query.packet.questions?.[0]?.name ?? query.name;
  if (query.type === 'SRV') return response(query, 'NOERROR', serviceAnswers(asked, found.records));
  const answers = found.records.flatMap((record) => toAnswer({ ...record, name: asked }) ?? []);
  return response(query, 'NOERROR', { answers });
}

/**
 * Whether this is a cluster name with a host search domain appended, which pods try before the name
 * itself. Such queries are not forwarded, because a corporate wildcard record would answer them.
 */
function isExtended(zone: Zone, name: string): boolean {
  const zones = [zone.name, CLUSTERSET_ZONE];
  return zones.some((one) => name.includes(`.${one}.`)) || extendsHostName(name);
}

/** An answer without records, such as SERVFAIL. */
export function errorResponse(query: Query, code: ResponseCode): Packet {
  return response(query, code, {});
}

/** A NOERROR response without records, which unlike NXDOMAIN does not deny that the name exists. */
export function emptyResponse(query: Query): Packet {
  return response(query, 'NOERROR', {});
}

/** Includes the targets' addresses, which saves the client another query. */
function serviceAnswers(name: string, records: readonly DnsRecord[]): Partial<Packet> {
  const served = records.flatMap((record) =>
    'serves' in record && record.serves ? [{ ...record, ...record.serves }] : [],
  );
  // As in CoreDNS, a total weight of 100 is divided equally among all addresses and ports.
  const count = served.reduce((sum, { ports }) => sum + ports.length, 0);
  const weight = Math.max(Math.floor(100 / count), 1);
  const answers = new Map<string, Answer>();
  const additionals = new Map<string, Answer>();
  const ttl = TTL_SECONDS;
  for (const { type, address, target, ports } of served) {
    additionals.set(`${target} ${address}`, { name: target, ttl, type, data: address });
    for (const port of ports) {
      const data = { target, port, priority: 0, weight };
      answers.set(`${target} ${port}`, { name, ttl, type: 'SRV', data });
    }
  }
  return { answers: [...answers.values()], additionals: [...additionals.values()] };
}

function toAnswer(record: DnsRecord): Answer | undefined {
  const { name } = record;
  const ttl = TTL_SECONDS;
  switch (record.type) {
    case 'A':
    case 'AAAA':
      return { name, ttl, type: record.type, data: record.address };
    case 'CNAME':
    case 'PTR':
      return { name, ttl, type: record.type, data: record.target };
    case 'none':
      return undefined;
    case 'TXT':
      return { name, ttl, type: 'TXT', data: record.text };
  }
}

function startOfAuthority(zone: string): Answer {
  const data = {
    mname: `ns.dns.${zone}`,
    rname: `hostmaster.${zone}`,
    serial: 1,
    refresh: 7200,
    retry: 1800,
    expire: 86400,
    minimum: TTL_SECONDS, // how long a negative answer may be kept
  };
  return { name: zone, type: 'SOA', ttl: TTL_SECONDS, data };
}

function response(query: Query, code: ResponseCode, parts: Partial<Packet>): Packet {
  const desired = (query.packet.flags ?? 0) & FLAG_RECURSION_DESIRED;
  const own = code === 'NOERROR' || code === 'NXDOMAIN' ? FLAG_AUTHORITATIVE : 0;
  return {
    ...parts,
    type: 'response',
    id: query.packet.id ?? 0,
    flags: own | desired | FLAG_RECURSION_AVAILABLE | RCODE[code],
    questions: query.packet.questions ?? [],
  };
}
