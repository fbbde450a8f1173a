// Puts datagrams together that came in several packets (RFC 791, 3.2), as the kernel does for its
// own. Pods send one that is larger than 1,472 bytes so.

const HEADER_BYTES = 20;
const MORE = 0x2000;
const OFFSET_MASK = 0x1fff;
/**
 * Of all pods together; the oldest gives way, so what never becomes whole costs nothing for long.
 */
const UNFINISHED_MAX = 64;
const DATAGRAM_BYTES_MAX = 65_535;

interface Unfinished {
  /** By where they start; a part that comes twice counts once. */
  readonly parts: Map<number, Buffer>;
  header: Buffer | undefined;
  /** Known with the last part. */
  bytes: number | undefined;
}

export class Fragments {
  readonly #unfinished = new Map<string, Unfinished>();

  /** Whole packets pass; of the others the last part to arrive gives the whole. */
  add(packet: Buffer): Buffer | undefined {
    if (packet.length < HEADER_BYTES) return undefined;
    const flags = packet.readUInt16BE(6);
    if ((flags & (MORE | OFFSET_MASK)) === 0) return packet;
    const headerBytes = ((packet[0] ?? 0) & 15) * 4;
    const length = packet.readUInt16BE(2);
    const start = (flags & OFFSET_MASK) * 8;
    const isOdd = headerBytes < HEADER_BYTES || length <= headerBytes || length > packet.length;
    if (isOdd || start + length > DATAGRAM_BYTES_MAX) return undefined;
    // Sender, receiver, number of the packet and protocol.
    const key = packet.toString('latin1', 12, 20) + packet.toString('latin1', 4, 6) + packet[9];
    const known = this.#of(key);
    known.parts.set(start, packet.subarray(headerBytes, length));
    if (start === 0) known.header = packet.subarray(0, headerBytes);
    if ((flags & MORE) === 0) known.bytes = start + length - headerBytes;
    const whole = joined(known);
    if (whole) this.#unfinished.delete(key);
    return whole;
  }

  #of(key: string): Unfinished {
    const known = this.#unfinished.get(key);
    if (known) return known;
    const [oldest] = this.#unfinished.keys();
    if (oldest !== undefined && this.#unfinished.size >= UNFINISHED_MAX) {
      this.#unfinished.delete(oldest);
    }
    const fresh: Unfinished = { parts: new Map(), header: undefined, bytes: undefined };
    this.#unfinished.set(key, fresh);
    return fresh;
  }
}

function joined({ parts, header, bytes }: Unfinished): Buffer | undefined {
  if (!header || bytes === undefined) return undefined;
  const payload: Buffer[] = [];
  let end = 0;
  while (end < bytes) {
    const next = parts.get(end);
    if (!next) return undefined;
    payload.push(next);
    end += next.length;
  }
  if (end !== bytes) return undefined;
  const whole = Buffer.concat([header, ...payload]);
  whole.writeUInt16BE(whole.length, 2);
  whole.writeUInt16BE(0, 6);
  return whole;
}
