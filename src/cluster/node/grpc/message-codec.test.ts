// Protobuf messages and their encodings.
import { expect, test } from 'vitest';
import {
  protoBoolField,
  protoIntegerField,
  protoMessageCodec,
  protoMessageField,
  repeatedMessageField,
  protoStringField,
  stringMapField,
  repeatedStringField,
} from './message-codec.ts';

const INNER = protoMessageCodec({ name: protoStringField(1), size: protoIntegerField(2) });
const ALL = protoMessageCodec({
  id: protoStringField(1),
  on: protoBoolField(2),
  tags: repeatedStringField(3),
  inner: protoMessageField(4, INNER),
  many: repeatedMessageField(5, INNER),
  labels: stringMapField(6),
  far: protoIntegerField(100),
});

const HEX: readonly (readonly [object, string])[] = [
  [{}, ''],
  [{ id: 'é', on: true }, '0a02c3a91001'],
  [{ tags: ['a', ''] }, '1a01611a00'],
  [{ inner: {} }, '2200'],
  [{ many: [{ name: 'x' }, { size: 300 }] }, '2a030a01782a0310ac02'],
  [{ labels: { k: 'v' } }, '32060a016b120176'],
  [{ far: 2 ** 40 }, 'a006808080808020'],
];

test.each(HEX)('%j is encoded to the expected protobuf bytes, and decoded back', (value, hex) => {
  expect(ALL.encode(value).toString('hex')).toBe(hex);
  expect(ALL.decode(Buffer.from(hex, 'hex'))).toEqual(value);
});

test('decoding skips unknown fields, reads negative numbers, and refuses a truncated message', () => {
  expect(INNER.decode(Buffer.from('52016110ffffffffffffffffff01', 'hex'))).toEqual({ size: -1 });
  expect(() => INNER.decode(Buffer.from('0a05', 'hex'))).toThrow('unexpected EOF');
});
