import { describe, expect, test } from 'vitest';
import { runTimeGrowthFactor, GROWTH_MAX } from './growth.fixture.ts';
import { parseYaml } from './parse-yaml.ts';

describe('API-103: YAML', () => {
  test.each([
    ['a: yes', { a: true }],
    ['a: 010', { a: 8 }],
    ['a: 2020-01-01', { a: '2020-01-01' }],
    ['a: 1\n---\nb: 2', { a: 1 }],
    ['# nothing', null],
    ['a: 22:22', { a: '22:22' }],
    [
      'a: [08, 0o7, 0x1F, -0b11, 1_0, +1, 1., .5e3, ., -]',
      { a: [8, 7, 31, -3, 10, 1, 1, 500, '.', '-'] },
    ],
    ['a: {\n}\nb: [\n1\n]\nc: "x\ny"', { a: {}, b: [1], c: 'x y' }],
    ['a:\n- b\n-\n- - c\n  - d: e\n    f:', { a: ['b', null, ['c', { d: 'e', f: null }]] }],
    ['a: [b: 1, ? c, {d, e: 2}]', { a: [{ b: 1 }, { c: null }, { d: null, e: 2 }] }],
    [
      'a: !!str 1\nb: !!float 3\nc: !!binary aGk=\nd: !x 4\ne: &y',
      { a: '1', b: 3, c: 'hi', d: '4', e: null },
    ],
    ['a: |+\n b\n\nc: >-\n  d\n  e\n\n  f\n   g\n', { a: 'b\n\n', c: 'd e\nf\n g' }],
    ['b: &b {x: 1, z: 1}\nc:\n  x: 2\n  <<: *b\n  z: 3', { b: { x: 1, z: 1 }, c: { x: 1, z: 3 } }],
    ['c: {<<: [{x: 1}, {x: 2, z: 2}]}', { c: { x: 1, z: 2 } }],
    ['%YAML 1.1\n%TAG !e! tag:yaml.org,2002:\n---\na: !e!str 1', { a: '1' }],
    ["a: 'b''c'\nd: \"e\\\n  f\\x41\"", { a: "b'c", d: 'efA' }],
  ])('%j is read by the rules of version 1.1', (text, value) => {
    expect(parseYaml(text).value).toEqual(value);
  });

  test.each([
    ['a: b: c', 'yaml: mapping values are not allowed in this context'],
    ['a: 1\n b: 2', 'yaml: line 2: mapping values are not allowed in this context'],
    ['x: 1\nfoo\nbar: 2', "yaml: line 3: could not find expected ':'"],
    ['a:\n  b: 1\n c: 2', 'yaml: line 2: did not find expected key'],
    ['a: {', 'yaml: line 1: did not find expected node content'],
    ['x: 1\ny: [\n', 'yaml: line 2: did not find expected node content'],
    ['x: 1\ny: [a\n', "yaml: line 2: did not find expected ',' or ']'"],
    ['a: "x', 'yaml: found unexpected end of stream'],
    ['x: 1\na: "x', 'yaml: line 2: found unexpected end of stream'],
    ['- a\nb: 1', "yaml: line 1: did not find expected '-' indicator"],
    ['a: b\n\tc: d', 'yaml: line 2: found a tab character that violates indentation'],
    ['a:\n\tb: c', 'yaml: line 2: found character that cannot start any token'],
    ['a: - b', 'yaml: block sequence entries are not allowed in this context'],
    ['a: *none', "yaml: unknown anchor 'none' referenced"],
    ['a: .nan', 'json: unsupported value: NaN'],
    ['- -.inf', 'json: unsupported value: -Inf'],
    ['a: "\\ud800"', 'yaml: found invalid Unicode character escape code'],
    ['"a\\udc00b": 1', 'yaml: found invalid Unicode character escape code'],
    ['a: !!int b', 'yaml: cannot decode !!str `b` as a !!int'],
    ['? [a]\n: b', 'yaml: invalid map key: []interface {}{"a"}'],
    ['~: 1', 'unsupported map key of type: %!s(<nil>), key: <nil>, value: 1'],
    ['a: {<<: 1}', 'yaml: map merge requires map or sequence of maps as the value'],
    ['a: "\\q"', 'yaml: found unknown escape character'],
    ['a: &x &y b', 'yaml: did not find expected key'],
    ['a: \u0001', 'yaml: control characters are not allowed'],
    ['a: &x {b: [*x]}', "yaml: anchor 'x' value contains itself"],
  ])('the invalid YAML %j is refused with the error message of Kubernetes', (text, message) => {
    expect(() => parseYaml(text)).toThrow(message);
  });
});

describe('API-103: the time for a YAML text grows with its length', () => {
  const lines = (count: number, line: (index: number) => string) =>
    Array.from({ length: count }, (_, index) => line(index)).join('\n');

  test.each<[string, (count: number) => string]>([
    ['keys', (count) => lines(count, (index) => `k${index}: v`)],
    ['keys that stand twice', (count) => lines(count, () => 'a: v')],
    ['items', (count) => `a: [${'1,'.repeat(count)}]`],
    ['lists in lists', (count) => lines(count / 100, () => `- ${'['.repeat(99)}${']'.repeat(99)}`)],
    ['lines of a text', (count) => `a: "${' b\n'.repeat(count)}"`],
    ['blanks', (count) => `a: b${' '.repeat(count * 10)}c`],
  ])('parsing takes linear time for many %s', (_, text) => {
    expect(runTimeGrowthFactor(10_000, { make: text, run: parseYaml })).toBeLessThan(GROWTH_MAX);
  });

  test.each([
    ['nesting', '['.repeat(3_000_000), 'exceeded max depth'],
    ['nesting by dashes', '- '.repeat(1_000_000), 'exceeded max depth'],
    ['nesting by aliases', `- &a0 1\n${lines(9_000, (i) => `- &a${i + 1} [*a${i}]`)}`, 'aliasing'],
    ['long aliases', `a: &a "${'x'.repeat(100_000)}"\nb: [${'*a,'.repeat(90_000)}]`, 'aliasing'],
    [
      'merges of merges',
      `a0: &a0 {}\n${lines(9_000, (i) => `a${i + 1}: &a${i + 1} {<<: *a${i}, k${i}: 1}`)}`,
      'aliasing',
    ],
  ])('YAML with excessive %s is refused', (_, text, message) => {
    expect(() => parseYaml(text)).toThrow(message);
  });
});

describe('API-103: bytes of a body', () => {
  const text = 'city: Köln\n';

  test('in UTF-8 and, with a byte order mark, in UTF-16 are read', () => {
    const marked = Buffer.from(`\ufeff${text}`, 'utf16le');
    for (const bytes of [Buffer.from(text), marked, Buffer.from(marked).swap16()]) {
      expect(parseYaml(bytes).value).toEqual({ city: 'Köln' });
    }
  });

  test.each([
    ['Latin-1', Buffer.from(text, 'latin1'), 'invalid trailing UTF-8 octet'],
    ['a lone octet', Buffer.from([0x61, 0x80]), 'invalid leading UTF-8 octet'],
    ['a cut text', Buffer.from('ö').subarray(0, 1), 'incomplete UTF-8 octet sequence'],
    ['a surrogate', Buffer.from([0xed, 0xa0, 0x80]), 'invalid Unicode character'],
    ['cut UTF-16', Buffer.from([0xff, 0xfe, 0x61]), 'incomplete UTF-16 character'],
    ['half a pair', Buffer.from('\ufeff\ud800', 'utf16le'), 'incomplete UTF-16 surrogate pair'],
  ])('%s is refused, never stored damaged', (_, bytes, message) => {
    expect(() => parseYaml(bytes)).toThrow(`yaml: ${message}`);
  });
});
