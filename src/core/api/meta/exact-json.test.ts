import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { integerOf, jsonText, parseExact, parseFrozen } from './exact-json.ts';
import { parseJson } from './parse-json.ts';
import { parseYaml } from './parse-yaml.ts';

const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
/** JSON texts with integers of all sizes, as a machine writes them. */
const texts = fc
  .jsonValue({ maxDepth: 3 })
  .chain((value) => fc.tuple(fc.constant(value), fc.array(int64, { maxLength: 4 })))
  .map(([value, ids]) => `{"id":[${ids.join(',')}],"__proto__":${JSON.stringify(value)}}`);

describe('integers of 64 bits', () => {
  it.each([
    ['9007199254740991', 9007199254740991],
    ['9007199254740992', 9007199254740992n],
    ['-9007199254740993', -9007199254740993n],
    ['9223372036854775807', 9223372036854775807n],
    ['-9223372036854775808', -9223372036854775808n],
    // Go reads these as floats.
    ['9223372036854775808', 9223372036854775808],
    ['1e17', 1e17],
    ['0.1234567890123456789', 0.12345678901234568],
  ])('API-102: every JSON and YAML parser reads %s as %s', (text, expected) => {
    expect(parseJson(`{"a":[${text}]}`)).toEqual({ a: [expected] });
    expect(parseExact(text)).toBe(expected);
    expect(parseFrozen(`[${text}]`)).toEqual([expected]);
    expect(parseYaml(`a: ${text}`).value).toEqual({ a: expected });
  });

  it('API-102: long digit strings in keys and strings are left unchanged', () => {
    const text = '{"12345678901234567890":"\\"12345678901234567890\\\\","b":[[],{}, true ,null]}';
    const value = { '12345678901234567890': '"12345678901234567890\\', b: [[], {}, true, null] };
    expect(parseExact(text)).toEqual(value);
    expect(parseExact(text.replace('true', '1234567890123456789'))).toEqual({
      ...value,
      b: [[], {}, 1234567890123456789n, null],
    });
  });

  it('integerOf() accepts a sign and leading zeros', () => {
    expect(integerOf('+0009223372036854775807')).toBe(9223372036854775807n);
    expect(integerOf('-0')).toBe(-0);
  });
});

it('API-102: any JSON text survives parsing and serializing unchanged', () => {
  fc.assert(
    fc.property(texts, (text) => {
      expect(jsonText(parseExact(text))).toBe(text);
      expect(jsonText(parseFrozen(text))).toBe(text);
    }),
    { seed: 5, numRuns: 500 },
  );
});

it('a value with large integers is written as JSON.stringify writes other values', () => {
  const value = { a: [1, 'x', null, undefined], b: undefined, c: {}, d: [], e: { f: [{ g: 1 }] } };
  const large = { ...value, z: 2n ** 60n };
  for (const indent of [0, 1, 2]) {
    const expected = JSON.stringify({ ...value, z: 0 }, null, indent);
    expect(jsonText(large, indent)).toBe(expected.replace(/0(?=\s*\}$)/, String(2n ** 60n)));
  }
});

it('serializing a circular value throws', () => {
  const circle: Record<string, unknown> = {};
  circle['self'] = circle;
  expect(() => jsonText(circle)).toThrow(/circular/);
});

it('a text whose long runs of digits are all in strings is parsed once', () => {
  const parse = vi.spyOn(JSON, 'parse');
  const value = parseExact('{"image":"db@sha256:12345678901234567890abcd"}');
  const calls = parse.mock.calls.length;
  parse.mockRestore();
  expect([value, calls]).toEqual([{ image: 'db@sha256:12345678901234567890abcd' }, 1]);
});
