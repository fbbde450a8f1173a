import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseYaml } from '../api/meta/parse-yaml.ts';
import { encodeYaml } from './yaml-writer.ts';

const AWKWARD = ['a', '0', 'é', ' ', '\n', '\t', '\r', '#', ':', '-', '"', "'", '\u0085', '\u2028'];

test('API-105: whatever a text holds, it can be read back', () => {
  const text = fc.string({ unit: fc.constantFrom(...AWKWARD), maxLength: 9 });
  const property = fc.property(text, (value) => {
    const object = { spec: { value }, values: [value], [value]: 'a key' };
    expect(parseYaml(encodeYaml(object)).value).toEqual(object);
  });
  fc.assert(property, { numRuns: 2_000 });
});

test('multi-line strings are written as blocks, and quoted if they have tabs, as in Go', () => {
  const lines = { a: 'one\ntwo\n', b: 'one\ttwo', c: '\t\n', d: 'x\n\ty\n' };
  const quoted = ['b: "one\\ttwo"', 'c: "\\t\\n"', 'd: "x\\n\\ty\\n"', ''];
  expect(encodeYaml(lines)).toBe(['a: |', '  one', '  two', ...quoted].join('\n'));
});

test('texts are quoted and folded as by Go', () => {
  const words = 'aaaaaaaaa bbbbbbbbb ccccccccc ddddddddd eeeeeeeee fffffffff ggggggggg';
  const texts = { a: 'x: y', b: 'true', c: '---', d: '', e: "it's: so", f: 'é', g: '\u{1f600}' };
  expect(
    encodeYaml({ ...texts, long: `${words} hhhhhhhhh iiiiiiiii`, more: `${words}: hhh i` }),
  ).toBe(
    `a: 'x: y'
b: "true"
c: '---'
d: ""
e: 'it''s: so'
f: é
g: "\\U0001F600"
long: ${words} hhhhhhhhh
  iiiiiiiii
more: '${words}: hhh
  i'
`,
  );
});
