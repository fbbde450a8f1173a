// Protobuf messages and their encodings.
import { expect, test } from 'vitest';
import { flag, integer, message, part, parts, text, textMap, texts } from './message-codec.ts';

const INNER = message({ name: text(1), size: integer(2) });
const ALL = message({
  id: text(1),
  on: flag(2),
  tags: texts(3),
  inner: part(4, INNER),
  many: parts(5, INNER),
  labels: textMap(6),
  far: integer(100),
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
