// Parses and builds the IPv4 packets that egress needs: TCP SYN and RST, UDP, and ICMP errors (RFC
// 791, 768, 9293, 792). Input is untrusted.

export interface Packet {
  readonly protocol: 'tcp' | 'udp';
  readonly source: string;
  readonly sourcePort: number;
  readonly destination: string;
  readonly destinationPort: number;
  /** The IP packet, trimmed to the length in its header. */
  readonly bytes: Buffer;
  /** Where in `bytes` the header of TCP or UDP starts. */
  readonly offset: number;
}

export interface PacketEndpoints {
  readonly source: string;
  readonly sourcePort: number;
  readonly destination: string;
  readonly destinationPort: number;
}

const IP_HEADER_BYTES = 20;
const UDP_HEADER_BYTES = 8;
const TCP_HEADER_BYTES = 20;
const PROTOCOL = { icmp: 1, tcp: 6, udp: 17 } as const;
const HOPS = 64;
const SYN = 0x02;
const RST = 0x04;
const ACK = 0x10;
const FRAGMENT_MASK = 0x3fff;

/** Returns undefined unless the bytes are a complete TCP or UDP packet. */
export function readPacket(bytes: Buffer): Packet | undefined {
  if (bytes.length < IP_HEADER_BYTES || bytes[0] === undefined || bytes[0] >> 4 !== 4) return;
  const offset = (bytes[0] & 15) * 4;
  const length = bytes.readUInt16BE(2);
  if (offset < IP_HEADER_BYTES || length > bytes.length) return;
  if ((bytes.readUInt16BE(6) & FRAGMENT_MASK) !== 0) return;
  const protocol =
    bytes[9] === PROTOCOL.tcp ? 'tcp' : bytes[9] === PROTOCOL.udp ? 'udp' : undefined;
  const headerBytes = protocol === 'tcp' ? TCP_HEADER_BYTES : UDP_HEADER_BYTES;
  if (!protocol || length < offset + headerBytes) return;
  return {
    protocol,
    source: addressAt(bytes, 12),
    sourcePort: bytes.readUInt16BE(offset),
    destination: addressAt(bytes, 16),
    destinationPort: bytes.readUInt16BE(offset + 2),
    bytes: bytes.subarray(0, length),
    offset,
  };
}

/** Whether the packet is a SYN that opens a connection. */
export function isSyn({ protocol, bytes, offset }: Packet): boolean {
  return protocol === 'tcp' && ((bytes[offset + 13] ?? 0) & (SYN | ACK | RST)) === SYN;
}

export function datagramOf({ bytes, offset }: Packet): Buffer {
  const end = Math.min(offset + bytes.readUInt16BE(offset + 4), bytes.length);
  return bytes.subarray(offset + UDP_HEADER_BYTES, end);
}

/**
 * Fills in the TCP checksum. The sender left that to the network card (checksum offload), but this
 * path has none.
 */
export function finishChecksum({ bytes, offset }: Packet): void {
  bytes.writeUInt16BE(0, offset + 16);
  bytes.writeUInt16BE(transportChecksum(bytes, offset), offset + 16);
}

/**
 * Builds the IP and UDP headers. The optional UDP checksum is omitted, because the packet stays on
 * this host.
 */
export function udpHeader(ends: PacketEndpoints, dataBytes: number): Buffer {
  const header = ipHeader(ends, 'udp', UDP_HEADER_BYTES + dataBytes);
  header.writeUInt16BE(ends.sourcePort, IP_HEADER_BYTES);
  header.writeUInt16BE(ends.destinationPort, IP_HEADER_BYTES + 2);
  header.writeUInt16BE(UDP_HEADER_BYTES + dataBytes, IP_HEADER_BYTES + 4);
  return header.subarray(0, IP_HEADER_BYTES + UDP_HEADER_BYTES);
}

/** Builds the RST that answers a SYN with "Connection refused". */
export function resetPacket(packet: Packet): Buffer {
  const answer = ipHeader(reversed(packet), 'tcp', TCP_HEADER_BYTES);
  answer.writeUInt16BE(packet.destinationPort, IP_HEADER_BYTES);
  answer.writeUInt16BE(packet.sourcePort, IP_HEADER_BYTES + 2);
  const sequence = packet.bytes.readUInt32BE(packet.offset + 4);
  answer.writeUInt32BE((sequence + 1) >>> 0, IP_HEADER_BYTES + 8);
  answer[IP_HEADER_BYTES + 12] = (TCP_HEADER_BYTES / 4) << 4;
  answer[IP_HEADER_BYTES + 13] = RST | ACK;
  answer.writeUInt16BE(transportChecksum(answer, IP_HEADER_BYTES), IP_HEADER_BYTES + 16);
  return answer;
}

/** Codes of ICMP's "destination unreachable", by the error that the sender's program gets. */
export const ICMP_UNREACHABLE_CODES = {
  /** "Network is unreachable" */
  network: 0,
  /** "No route to host" */
  host: 1,
  /** "Connection refused", for UDP */
  port: 3,
  /**
   * Programs get "No route to host", and tools such as `ping` report that the traffic is
   * prohibited.
   */
  prohibited: 13,
} as const;

export function icmpUnreachablePacket(
  packet: Packet,
  reason: keyof typeof ICMP_UNREACHABLE_CODES,
): Buffer {
  const quoted = packet.bytes.subarray(0, packet.offset + UDP_HEADER_BYTES);
  const answer = ipHeader(reversed(packet), 'icmp', 8 + quoted.length);
  answer[IP_HEADER_BYTES] = 3;
  answer[IP_HEADER_BYTES + 1] = ICMP_UNREACHABLE_CODES[reason];
  quoted.copy(answer, IP_HEADER_BYTES + 8);
  const message = answer.subarray(IP_HEADER_BYTES);
  message.writeUInt16BE(checksum(sumOf(message)), 2);
  return answer;
}

function reversed(packet: Packet): PacketEndpoints {
  return {
    source: packet.destination,
    sourcePort: packet.destinationPort,
    destination: packet.source,
    destinationPort: packet.sourcePort,
  };
}

/** Allocates a zeroed packet with its IP header. For UDP it has no space for the payload. */
function ipHeader(
  ends: PacketEndpoints,
  protocol: keyof typeof PROTOCOL,
  payloadBytes: number,
): Buffer {
  const room = protocol === 'udp' ? UDP_HEADER_BYTES : payloadBytes;
  const packet = Buffer.alloc(IP_HEADER_BYTES + room);
  packet[0] = 0x45;
  packet.writeUInt16BE(IP_HEADER_BYTES + payloadBytes, 2);
  packet[8] = HOPS;
  packet[9] = PROTOCOL[protocol];
  writeAddress(packet, 12, ends.source);
  writeAddress(packet, 16, ends.destination);
  packet.writeUInt16BE(checksum(sumOf(packet.subarray(0, IP_HEADER_BYTES))), 10);
  return packet;
}

function addressAt(bytes: Buffer, at: number): string {
  return `${bytes[at]}.${bytes[at + 1]}.${bytes[at + 2]}.${bytes[at + 3]}`;
}

function writeAddress(packet: Buffer, at: number, address: string): void {
  for (const [index, part] of address.split('.').entries()) packet[at + index] = Number(part);
}

/** The TCP or UDP checksum, which includes the pseudo header of addresses, protocol and length. */
function transportChecksum(packet: Buffer, offset: number): number {
  const segment = packet.subarray(offset);
  return checksum(
    sumOf(packet.subarray(12, 20)) + (packet[9] ?? 0) + segment.length + sumOf(segment),
  );
}

function sumOf(bytes: Buffer): number {
  let sum = 0;
  for (let at = 0; at < bytes.length; at += 2) {
    sum += ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
  }
  return sum;
}

function checksum(sum: number): number {
  let folded = sum;
  while (folded > 0xffff) folded = (folded & 0xffff) + (folded >>> 16);
  return ~folded & 0xffff;
}
