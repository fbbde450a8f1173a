import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { skipWithout } from '../../cluster/node/runtime/needs-tools.fixture.ts';
import { parseYaml } from '../api/meta/parse-yaml.ts';
import { encodeYaml } from './yaml-writer.ts';

const AWKWARD = ['a', '0', 'é', ' ', '\n', '\t', '\r', '#', ':', '-', '"', "'", '\u0085', '\u2028'];
const SPACES = [
  '\n \n',
  '\n\n',
  '\r\n',
  '\n  ',
  ' \n',
  '  ',
  '\0',
  '\x1b',
  '\x7f',
  '\xa0',
  '\ufeff',
];
const MARKS = '\\ --- ... | > % ? { [ , & * ! \u{1f600}'.split(' ');
const WORDS = ['maxmemory 100mb', 'a few words that are long enough to be folded', 'x'.repeat(90)];
const OF_NUMBERS = '0 1 7 9 0o 0O 0x 0X 0b 0B F e E _ . + - : .inf .NaN'.split(' ');
const RESERVED = '<< = ~ null Null y N yes No ON off True 2027-01-01 2027-1-1T1:2:3Z'.split(' ');

const joined = (parts: readonly string[], maxLength: number) =>
  fc.array(fc.constantFrom(...parts), { maxLength, size: 'max' }).map((some) => some.join(''));
const text = fc.oneof(
  joined(AWKWARD, 9),
  joined([...AWKWARD, ...SPACES, ...MARKS, ...WORDS], 40),
  joined(['\n', '\n', ' ', '#', '---', ...WORDS], 12),
  joined(OF_NUMBERS, 4),
  fc.constantFrom(...RESERVED, '0o755', '0X1F', '+/g='.repeat(300), `${WORDS[1]}\n \nend\n`),
);
const holding = (value: string) => ({
  spec: { value },
  values: [value],
  keys: { [value]: 'a key' },
});

test('API-105: any string can be written as YAML and read back unchanged', () => {
  const property = fc.property(text, (value) => {
    expect(parseYaml(encodeYaml(holding(value))).value).toEqual(holding(value));
  });
  fc.assert(property, { numRuns: 2_000 });
});

test("API-105: kubectl's parser reads the same texts back", (context) => {
  skipWithout(context, ['kubectl']);
  const texts = fc.sample(text, 2_000).map(holding);
  const input = encodeYaml({ apiVersion: 'a.test/v1', kind: 'A', metadata: { name: 'a' }, texts });
  const words = ['label', '--local', '--filename=-', '--output=json', 'a=b'];
  const read = execFileSync('kubectl', words, { input, maxBuffer: Infinity }).toString();
  const found = (JSON.parse(read) as { texts: unknown[] }).texts;
  for (const [index, one] of texts.entries()) expect(found[index]).toEqual(one);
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
