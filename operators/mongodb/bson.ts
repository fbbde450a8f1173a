// The part of BSON (https://bsonspec.org) that administrative commands need.

export type Document = Record<string, unknown>;

const TYPE = {
  double: 1,
  string: 2,
  document: 3,
  array: 4,
  binary: 5,
  objectId: 7,
  boolean: 8,
  date: 9,
  null: 10,
  int32: 16,
  timestamp: 17,
  int64: 18,
  decimal128: 19,
  maxKey: 127,
  minKey: 255,
} as const;

/** The sizes in bytes of the types that are not decoded. */
const OPAQUE_SIZES: Readonly<Record<number, number>> = {
  [TYPE.objectId]: 12,
  [TYPE.date]: 8,
  [TYPE.timestamp]: 8,
  [TYPE.decimal128]: 16,
  [TYPE.maxKey]: 0,
  [TYPE.minKey]: 0,
};

/** A value that the operator only compares or sends back, such as an ObjectId or a timestamp. */
export class OpaqueBsonValue {
  readonly type: number;
  readonly bytes: Buffer;

  constructor(type: number, bytes: Buffer) {
    this.type = type;
    this.bytes = bytes;
  }
}

export function timestamp(value: bigint): OpaqueBsonValue {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(value);
  return new OpaqueBsonValue(TYPE.timestamp, bytes);
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}

function double(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeDoubleLE(value);
  return bytes;
}

const cString = (text: string) => Buffer.from(`${text}\0`);

/** Fields whose value is undefined are left out. */
export function encode(document: object): Buffer {
  const fields = Object.entries(document).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const [type, ...bytes] = encodeValue(value);
    return [Buffer.of(type), cString(name), ...bytes];
  });
  const body = Buffer.concat([...fields, Buffer.of(0)]);
  return Buffer.concat([int32(body.length + 4), body]);
}

function encodeValue(value: unknown): [type: number, ...bytes: Buffer[]] {
  if (value === null) return [TYPE.null];
  if (typeof value === 'boolean') return [TYPE.boolean, Buffer.of(Number(value))];
  if (typeof value === 'string') {
    return [TYPE.string, int32(Buffer.byteLength(value) + 1), cString(value)];
  }
  if (typeof value === 'number') {
    const fitsInt32 = value === (value | 0);
    return fitsInt32 ? [TYPE.int32, int32(value)] : [TYPE.double, double(value)];
  }
  if (value instanceof OpaqueBsonValue) return [value.type, value.bytes];
  if (Buffer.isBuffer(value)) return [TYPE.binary, int32(value.length), Buffer.of(0), value];
  return [Array.isArray(value) ? TYPE.array : TYPE.document, encode(value as object)];
}

/** Throws for malformed input and for unsupported types, such as regular expressions. */
export function decode(bytes: Buffer): Document {
  const entries: [string, unknown][] = [];
  let offset = 4;
  while (bytes.readUInt8(offset) !== 0) {
    const nameEnd = bytes.indexOf(0, offset + 1);
    const [size, value] = decodeValue(bytes.readUInt8(offset), bytes.subarray(nameEnd + 1));
    if (nameEnd < 0 || size < 0) throw new Error('malformed BSON');
    entries.push([bytes.toString('utf8', offset + 1, nameEnd), value]);
    offset = nameEnd + 1 + size;
  }
  return Object.fromEntries(entries);
}

function decodeValue(type: number, bytes: Buffer): [size: number, value: unknown] {
  const opaqueSize = OPAQUE_SIZES[type];
  if (opaqueSize !== undefined)
    return [opaqueSize, new OpaqueBsonValue(type, bytes.subarray(0, opaqueSize))];
  if (type === TYPE.double) return [8, bytes.readDoubleLE()];
  if (type === TYPE.boolean) return [1, bytes[0] === 1];
  if (type === TYPE.null) return [0, null];
  if (type === TYPE.int32) return [4, bytes.readInt32LE()];
  if (type === TYPE.int64) return [8, Number(bytes.readBigInt64LE())];

  const length = bytes.readInt32LE();
  if (type === TYPE.string) return [4 + length, bytes.toString('utf8', 4, 3 + length)];
  if (type === TYPE.document) return [length, decode(bytes.subarray(0, length))];
  if (type === TYPE.array) return [length, Object.values(decode(bytes.subarray(0, length)))];
  if (type === TYPE.binary) return [5 + length, bytes.subarray(5, 5 + length)];
  throw new Error(`unsupported BSON type ${type}`);
}
