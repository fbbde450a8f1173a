// Writes fields in the protobuf wire format. A message is the concatenation of its fields.
import { WIRE_TYPES } from './wire-reader.ts';

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) + 0x80);
  return Buffer.from([...bytes, rest]);
}

const tag = (number: number, wireType: number) => varint(number * 8 + wireType);

/** An integer, enumeration or boolean field. `value` must be a safe integer, and not negative. */
export function varintField(number: number, value: number): Buffer {
  return Buffer.concat([tag(number, WIRE_TYPES.varint), varint(value)]);
}

/** A length-delimited field: a string, bytes or a nested message. */
export function bytesField(number: number, content: Buffer): Buffer {
  return Buffer.concat([tag(number, WIRE_TYPES.bytes), varint(content.length), content]);
}
