// An answer as bytes, as small as it gets: names that were there before are pointers to them (RFC
// 1035 4.1.4). Some resolvers ask by UDP only, and see nothing but what fits into 512 bytes.
import { encode, type Answer, type Packet } from 'dns-packet';

const HEADER_BYTES = 12;
const TRUNCATED_BYTE = 2;
const TRUNCATED = 2;
const POINTER = 0xc000;
/** Pointers reach no further. */
const POINTER_MAX = 0x3fff;

/** The offsets of names in the message, by their bytes: also every part that ends a name. */
type Places = Map<string, number>;

/**
 * At most `bytesMax`: what does not fit is cut, and that is marked unless it was only additional,
 * so that the asker may come back over TCP.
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

/** `bytes` begin with a name, and are to stand at `at`. */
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
