import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../core/base/random.ts';
import { FragmentReassembler } from './fragments.ts';
import {
  datagramOf,
  finishChecksum,
  isSyn,
  readPacket,
  resetPacket,
  icmpUnreachablePacket,
} from './packet.ts';
import {
  datagram,
  TEST_ENDPOINTS,
  synPacket,
  hasValidChecksum,
  hasValidTcpChecksum,
  expectPacket,
} from './testing/packet-builder.ts';

describe('packets', () => {
  test('a UDP datagram is unchanged by encoding and parsing', () => {
    const packet = expectPacket(datagram(Buffer.from('hello')));
    expect(packet).toMatchObject({ protocol: 'udp', ...TEST_ENDPOINTS });
    expect(datagramOf(packet).toString()).toBe('hello');
    expect(hasValidChecksum(packet.bytes.subarray(0, 20))).toBe(true);
  });

  test('resetPacket() answers a SYN with a valid RST', () => {
    const packet = expectPacket(synPacket());
    expect(isSyn(packet)).toBe(true);
    const answer = resetPacket(packet);
    expect(expectPacket(answer)).toMatchObject({
      source: TEST_ENDPOINTS.destination,
      sourcePort: TEST_ENDPOINTS.destinationPort,
      destination: TEST_ENDPOINTS.source,
      destinationPort: TEST_ENDPOINTS.sourcePort,
    });
    expect(answer.readUInt32BE(28)).toBe(0); // one more than the largest there is
    expect(answer[33]).toBe(0x14);
    expect([hasValidChecksum(answer.subarray(0, 20)), hasValidTcpChecksum(answer)]).toEqual([
      true,
      true,
    ]);
    expect(isSyn(expectPacket(answer))).toBe(false);
  });

  test('an ICMP unreachable message quotes the headers of the original packet', () => {
    const sent = datagram(Buffer.from('hello'));
    const answer = icmpUnreachablePacket(expectPacket(sent), 'prohibited');
    expect([answer[9], answer[20], answer[21]]).toEqual([1, 3, 13]);
    expect(answer.subarray(28)).toEqual(sent.subarray(0, 28));
    expect([
      hasValidChecksum(answer.subarray(0, 20)),
      hasValidChecksum(answer.subarray(20)),
    ]).toEqual([true, true]);
  });

  test('finishChecksum() adds a TCP checksum that the sender has left out', () => {
    const packet = expectPacket(synPacket());
    expect(hasValidTcpChecksum(packet.bytes)).toBe(false);
    finishChecksum(packet);
    expect(hasValidTcpChecksum(packet.bytes)).toBe(true);
  });

  test('randomly corrupted packets are parsed or ignored without an exception', () => {
    const random = seededRandom(7);
    const fragments = new FragmentReassembler();
    let packets = 0;
    for (let count = 0; count < 20_000; count++) {
      const bytes = Buffer.from(random.integer(2) ? synPacket() : datagram(Buffer.alloc(9)));
      for (let changes = random.integer(4); changes > 0; changes--) {
        bytes[random.integer(bytes.length)] = random.integer(256);
      }
      const end = random.integer(2) ? bytes.length : random.integer(bytes.length);
      const whole = fragments.add(bytes.subarray(0, end));
      const packet = whole && readPacket(whole);
      if (!packet) continue;
      packets++;
      expect(datagramOf(packet).length).toBeLessThanOrEqual(whole.length);
      if (isSyn(packet)) finishChecksum(packet);
      if (isSyn(packet)) resetPacket(packet);
      icmpUnreachablePacket(packet, 'host');
    }
    expect(packets).toBeGreaterThan(1000);
  });
});

describe('fragments', () => {
  /** As the kernel cuts it: parts of a multiple of 8 bytes, each with the header. */
  function cut(packet: Buffer, id: number, bytes: number): Buffer[] {
    const payload = packet.subarray(20);
    const count = Math.ceil(payload.length / bytes);
    return Array.from({ length: count }, (_, index) => {
      const part = payload.subarray(index * bytes, (index + 1) * bytes);
      const fragment = Buffer.concat([packet.subarray(0, 20), part]);
      fragment.writeUInt16BE(fragment.length, 2);
      fragment.writeUInt16BE(id, 4);
      fragment.writeUInt16BE((index === count - 1 ? 0 : 0x2000) | ((index * bytes) / 8), 6);
      return fragment;
    });
  }

  test('are reassembled in any order, also with duplicates and interleaved with other datagrams', () => {
    const random = seededRandom(11);
    const fragments = new FragmentReassembler();
    for (let round = 0; round < 200; round++) {
      const sizes = [0, 1, 2].map(() => 100 + random.integer(60_000));
      const data = sizes.map((size, index) => Buffer.alloc(size, `${round}${index}`));
      const parts = data.flatMap((each, id) =>
        cut(datagram(each), id, 8 * (20 + random.integer(180))),
      );
      parts.push(...parts.slice(0, 2));
      const seen: Buffer[] = [];
      while (parts.length > 0) {
        const [next] = parts.splice(random.integer(parts.length), 1);
        const whole = next && fragments.add(next);
        if (whole) seen.push(datagramOf(expectPacket(whole)));
      }
      for (const each of data) expect(seen.some((other) => other.equals(each))).toBe(true);
    }
  });

  test('incomplete datagrams are dropped when too many newer ones arrive', () => {
    const fragments = new FragmentReassembler();
    const half = (id: number) => cut(datagram(Buffer.alloc(100)), id, 64)[0] ?? Buffer.alloc(0);
    const [first = Buffer.alloc(0), second = Buffer.alloc(0)] = cut(
      datagram(Buffer.alloc(100)),
      0,
      64,
    );
    expect(fragments.add(first)).toBeUndefined();
    for (let id = 1; id <= 64; id++) fragments.add(half(id));
    expect(fragments.add(second)).toBeUndefined();
  });
});
