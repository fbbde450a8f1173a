// Packets as pods send them, for tests.
import { expect } from 'vitest';
import { readPacket, udpHeader, type PacketEndpoints, type Packet } from '../packet.ts';

export const TEST_ENDPOINTS: PacketEndpoints = {
  source: '10.244.0.7',
  sourcePort: 40_000,
  destination: '198.51.100.7',
  destinationPort: 443,
};

export function datagram(data: Buffer, ends: Partial<PacketEndpoints> = {}): Buffer {
  return Buffer.concat([udpHeader({ ...TEST_ENDPOINTS, ...ends }, data.length), data]);
}

/** A TCP SYN without its checksum. */
export function synPacket(ends: Partial<PacketEndpoints> = {}): Buffer {
  const all = { ...TEST_ENDPOINTS, ...ends };
  const packet = Buffer.concat([udpHeader(all, 12), Buffer.alloc(12)]);
  packet[9] = 6;
  packet.writeUInt32BE(0xffff_ffff, 24); // sequence number
  packet.writeUInt32BE(0, 28);
  packet[32] = 5 << 4;
  packet[33] = 2; // SYN
  return packet;
}

/** Parses `bytes`, and fails the test if they are not a packet. */
export function expectPacket(bytes: Buffer): Packet {
  const packet = readPacket(bytes);
  expect(packet).toBeDefined();
  return packet as Packet;
}

/**
 * Whether the checksum is valid: all 16-bit words, including the checksum, add up to all ones (RFC
 * 1071).
 */
export function hasValidChecksum(...parts: readonly Buffer[]): boolean {
  let sum = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length; at += 2) {
      sum += ((part[at] ?? 0) << 8) | (part[at + 1] ?? 0);
    }
  }
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return sum === 0xffff;
}

/** Whether the TCP checksum, which also covers the addresses, protocol and length, is valid. */
export function hasValidTcpChecksum(packet: Buffer): boolean {
  const length = Buffer.alloc(4);
  length.writeUInt16BE(6, 0);
  length.writeUInt16BE(packet.length - 20, 2);
  return hasValidChecksum(packet.subarray(12, 20), length, packet.subarray(20));
}
