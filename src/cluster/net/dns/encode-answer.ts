// Encodes a DNS response with name compression (RFC 1035 4.1.4). Size matters, because some
// resolvers use only UDP and see only 512 bytes.
import { encode, type Answer, type Packet } from 'dns-packet';

const HEADER_BYTES = 12;
const TRUNCATED_BYTE = 2;
const TRUNCATED = 2;
const POINTER = 0xc000;
/** The largest offset that a compression pointer can hold. */
const POINTER_MAX = 0x3fff;

/** The offset of each name and name suffix in the message, keyed by its bytes. */
type Places = Map<string, number>;

/**
 * Encodes a response, truncated to `bytesMax`. A truncated response gets the TC flag so that the
 * client can retry over TCP, unless only additional records were dropped.
 */
export function encodeAnswer(packet: Packet, bytesMax: number): Buffer {
  const { answers = [], authorities = [], additionals = [] } = packet;
  const head = encode({ ...packet, answers: [], authorities: [], additionals: [] });
  const places: Places = new Map();
  if (head.length > HEADER_BYTES) compress(head.subarray(HEADER_BYTES), places, HEADER_BYTES);
  const parts = [head];
  let length = head.length;
  for (const [index, records] of [answers, authorities, additionals].entries()) {
    const isAdditional = index === 2;
    for (const [count, record] of records.entries()) {
      const bytes = compress(recordBytes(record), places, length);
      if (length + bytes.length > bytesMax) {
        if (!isAdditional) head[TRUNCATED_BYTE] = (head[TRUNCATED_BYTE] ?? 0) | TRUNCATED;
        return Buffer.concat(parts);
      }
      parts.push(bytes);
      length += bytes.length;
      head.writeUInt16BE(count + 1, HEADER_BYTES - 6 + index * 2);
    }
  }
  return Buffer.concat(parts);
}

const recordBytes = (record: Answer) =>
  encode({ type: 'response', answers: [record] }).subarray(HEADER_BYTES);

/**
 * Compresses the name at the start of `bytes`, which will be written at offset `at` of the message.
 */
function compress(bytes: Buffer, places: Places, at: number): Buffer {
  const end = endOfName(bytes);
  for (let start = 0; start < end - 1; start += (bytes[start] ?? 0) + 1) {
    const rest = bytes.toString('latin1', start, end);
    const known = places.get(rest);
    if (known !== undefined) {
      const pointer = Buffer.alloc(2);
      pointer.writeUInt16BE(POINTER | known);
      return Buffer.concat([bytes.subarray(0, start), pointer, bytes.subarray(end)]);
    }
    if (at + start <= POINTER_MAX) places.set(rest, at + start);
  }
  return bytes;
}

function endOfName(bytes: Buffer): number {
  let end = 0;
  for (let label = bytes[end]; label; label = bytes[end]) end += label + 1;
  return end + 1;
}
