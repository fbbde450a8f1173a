// Encodes and decodes the few Protocol Buffers messages of etcd's API, by their field numbers.

export type Fields = Readonly<Record<number, string | number | Buffer>>;

const WIRE = { varint: 0, bytes: 2 } as const;

function varint(value: number): Buffer {
  const bytes = [];
  for (; value > 127; value >>>= 7) bytes.push((value & 127) | 128);
  return Buffer.from([...bytes, value]);
}

export function encodeFields(fields: Fields): Buffer {
  return Buffer.concat(
    Object.entries(fields).flatMap(([number, value]) => {
      const tag = (wire: number) => varint(Number(number) * 8 + wire);
      if (typeof value === 'number') return [tag(WIRE.varint), varint(value)];
      const bytes = Buffer.from(value);
      return [tag(WIRE.bytes), varint(bytes.length), bytes];
    }),
  );
}

/** The values of one field. A number stays encoded, which is enough to compare two. */
export function valuesOf(message: Buffer | undefined, field: number): Buffer[] {
  const values: Buffer[] = [];
  let at = 0;
  const readVarint = () => {
    for (let value = 0, factor = 1; ; factor *= 128) {
      const byte = message?.[at++] ?? 0;
      value += (byte & 127) * factor;
      if (byte < 128) return value;
    }
  };
  while (message && at < message.length) {
    const tag = readVarint();
    if (tag % 8 !== WIRE.varint && tag % 8 !== WIRE.bytes) throw new Error('unexpected wire type');
    let start = at;
    const length = readVarint();
    if (tag % 8 === WIRE.bytes) [start, at] = [at, at + length];
    if (tag >> 3 === field) values.push(message.subarray(start, at));
  }
  return values;
}
