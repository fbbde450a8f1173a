// Reassembles IP fragments (RFC 791, 3.2). Pods fragment datagrams larger than 1,472 bytes.

const HEADER_BYTES = 20;
const MORE = 0x2000;
const OFFSET_MASK = 0x1fff;
/**
 * The maximum number of incomplete datagrams, for all pods together. Beyond it the oldest is
 * evicted, so abandoned fragments cannot accumulate.
 */
const UNFINISHED_MAX = 64;
const DATAGRAM_BYTES_MAX = 65_535;

interface Unfinished {
  /** The fragments by offset, so that a duplicate counts once. */
  readonly parts: Map<number, Buffer>;
  header: Buffer | undefined;
  /** The total size, which is known once the final fragment has arrived. */
  bytes: number | undefined;
}

export class FragmentReassembler {
  readonly #unfinished = new Map<string, Unfinished>();

  /**
   * Returns an unfragmented packet as it is, and a reassembled one once all its fragments have
   * arrived.
   */
  add(packet: Buffer): Buffer | undefined {
    if (packet.length < HEADER_BYTES) return undefined;
    const flags = packet.readUInt16BE(6);
    if ((flags & (MORE | OFFSET_MASK)) === 0) return packet;
    const headerBytes = ((packet[0] ?? 0) & 15) * 4;
    const length = packet.readUInt16BE(2);
    const start = (flags & OFFSET_MASK) * 8;
    const isOdd = headerBytes < HEADER_BYTES || length <= headerBytes || length > packet.length;
    if (isOdd || start + length > DATAGRAM_BYTES_MAX) return undefined;
    // Source, destination, IP identification and protocol.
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
