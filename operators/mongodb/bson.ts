// As much of BSON as commands of administration need.

export type Document = Record<string, unknown>;

/** Types that are only compared or sent back, by their sizes. */
const SIZES: Readonly<Record<number, number>> = { 7: 12, 9: 8, 17: 8, 19: 16, 127: 0, 255: 0 };

/** An ObjectId (7), a date (9), a timestamp (17) … */
export class Opaque {
  readonly type: number;
  readonly bytes: Buffer;

  constructor(type: number, bytes: Buffer) {
    this.type = type;
    this.bytes = bytes;
  }
}

export const int32 = (value: number) => Buffer.from(Int32Array.of(value).buffer);

/** Without the fields that are undefined. */
export function encode(document: object): Buffer {
  const fields = Object.entries(document).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const [type, ...bytes] = encodeValue(value);
    return [Buffer.of(type), Buffer.from(`${name}\0`), ...bytes];
  });
  const body = Buffer.concat([...fields, Buffer.of(0)]);
  return Buffer.concat([int32(body.length + 4), body]);
}

function encodeValue(value: unknown): [number, ...Buffer[]] {
  if (value === null) return [10];
  if (typeof value === 'boolean') return [8, Buffer.of(Number(value))];
  if (typeof value === 'string') {
    return [2, int32(Buffer.byteLength(value) + 1), Buffer.from(`${value}\0`)];
  }
  if (typeof value === 'number') {
    return value === (value | 0)
      ? [16, int32(value)]
      : [1, Buffer.from(Float64Array.of(value).buffer)];
  }
  if (value instanceof Opaque) return [value.type, value.bytes];
  if (Buffer.isBuffer(value)) return [5, int32(value.length), Buffer.of(0), value];
  return [Array.isArray(value) ? 4 : 3, encode(value as object)];
}

/** Throws for what is damaged, and for regular expressions and code. */
export function decode(bytes: Buffer): Document {
  const entries: [string, unknown][] = [];
  for (let at = 4; bytes.readUInt8(at) !== 0;) {
    const end = bytes.indexOf(0, at + 1);
    const [size, value] = decodeValue(bytes.readUInt8(at), bytes.subarray(end + 1));
    if (end < 0 || size < 0) throw new Error('damaged BSON');
    entries.push([bytes.toString('utf8', at + 1, end), value]);
    at = end + 1 + size;
  }
  return Object.fromEntries(entries);
}

function decodeValue(type: number, bytes: Buffer): [number, unknown] {
  const fixed = SIZES[type];
  if (fixed !== undefined) return [fixed, new Opaque(type, bytes.subarray(0, fixed))];
  if (type === 1) return [8, bytes.readDoubleLE()];
  if (type === 8) return [1, bytes[0] === 1];
  if (type === 10) return [0, null];
  if (type === 18) return [8, Number(bytes.readBigInt64LE())];
  const size = bytes.readInt32LE();
  if (type === 16) return [4, size];
  if (type === 2) return [4 + size, bytes.toString('utf8', 4, 3 + size)];
  if (type === 3) return [size, decode(bytes.subarray(0, size))];
  if (type === 4) return [size, Object.values(decode(bytes.subarray(0, size)))];
  if (type === 5) return [5 + size, bytes.subarray(5, 5 + size)];
  throw new Error(`BSON of the type ${type} is not known`);
}
