import { expect, test } from 'vitest';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { encodeYaml, encodeYamlYielding } from '../../../core/archive/yaml-writer.ts';
import { errorFormat, mediaType, negotiate, parseAccept } from './negotiation.ts';
import { warningHeaders } from './reply.ts';

const TABLE = 'as=Table;v=v1;g=meta.k8s.io';
const PROTOBUF = 'application/vnd.kubernetes.protobuf';
const ONLY = 'only the following media types are accepted';

const form = (accept: string, options = {}) => {
  const { format, transform } = negotiate(accept, options);
  return transform ? `${format} ${transform.kind}` : format;
};

test.each([
  ['', 'json'],
  ['*/*', 'json'],
  ['*', 'json', 'custom'],
  ['application/yaml', 'yaml'],
  ['application/json;q=0.5,application/yaml', 'yaml'],
  ['*/*, application/yaml;q=0.1', 'yaml'],
  ['application/json;stream=watch', 'json'],
  ['application/json;stream=other,application/yaml', 'yaml'],
  [PROTOBUF, 'json'],
  [`${PROTOBUF};${TABLE},application/yaml`, 'yaml'],
  [`application/json;${TABLE},application/json`, 'json Table'],
  [`application/yaml;${TABLE}`, 'yaml Table'],
  ['application/json;as=Chart;v=v1;g=meta.k8s.io,application/yaml', 'yaml'],
  ['application/*', 'json', 'custom'],
])(
  'API-105: the Accept header %s selects the expected format',
  (accept, expected, route = 'object') => {
    expect(form(accept, { route })).toBe(expected);
  },
);

test.each([
  ['text/html', '406: Not Acceptable'],
  ['application/*', '406: Not Acceptable'],
  ['APPLICATION/JSON', '406: Not Acceptable'],
  ['application/json;stream=other', ONLY],
  ['application/json;v=v1', ONLY],
  ['application/json;sv=v2', ONLY],
  [`${PROTOBUF};${TABLE}`, ONLY],
])('API-324: Accept %s is refused', (accept, text) => {
  expect(() => form(accept)).toThrow(text);
});

test('API-324: a 406 for a collection lists the watch media types, and custom resources refuse protobuf', () => {
  const streams = `application/json;stream=watch, ${PROTOBUF};stream=watch`;
  expect(() => form('text/html', { route: 'collection' })).toThrow(`${PROTOBUF}, ${streams}`);
  expect(() => form('application/yaml', { stream: true })).toThrow(`${ONLY}: ${streams}`);
  expect(() => form(PROTOBUF, { route: 'custom' })).toThrow(ONLY);
  expect(() => form('text/html', { route: 'custom' })).toThrow(ONLY);
});

test('API-105: discovery documents are never served as a Table', () => {
  const table = `application/json;${TABLE}`;
  for (const route of ['document', 'groups'] as const) {
    expect(() => form(table, { route })).toThrow(ONLY);
    expect(form(`${table},application/json`, { route })).toBe('json');
  }
  expect(() => form('text/html', { route: 'groups' })).toThrow(ONLY);
  expect(form('application/*', { route: 'groups' })).toBe('json');
});

test('API-105: a response that is not a stored object is never served as a Table', () => {
  const table = `application/json;${TABLE}`;
  expect(() => form(table, { route: 'answer' })).toThrow(ONLY);
  expect(form(`${table},application/json`, { route: 'answer' })).toBe('json');
});

test('API-105: an error is sent as YAML only if plain YAML is requested', () => {
  const accepts = ['application/yaml', 'text/html', `application/yaml;${TABLE}`, undefined];
  expect(accepts.map(errorFormat)).toEqual(['yaml', 'json', 'json', 'json']);
});

test.each([
  ['application/json;charset=utf-8', 'application/json'],
  ['Application/JSON; charset="utf-8";', 'application/json'],
  ['application/json;q', 'malformed'],
  [';', 'malformed'],
  ['a b', 'malformed'],
  [undefined, ''],
])(
  'API-103: the Content-Type %s is parsed to its media type, or recognized as malformed',
  (header, type) => {
    expect(mediaType(header)).toBe(type);
  },
);

test('API-105: YAML is sorted and quoted as Go writes it', () => {
  const object = {
    kind: 'ConfigMap',
    data: { b: 'true', a: '1', t: '2026-01-01T00:00:00Z', text: 'two\nlines\n', e: '' },
    list: [{ z: 1, y: null }, 'plain'],
    none: {},
    point: { '.': '.', f: '1.5', g: '.5' },
  };
  expect(encodeYaml(object)).toBe(`data:
  a: "1"
  b: "true"
  e: ""
  t: "2026-01-01T00:00:00Z"
  text: |
    two
    lines
kind: ConfigMap
list:
- "y": null
  z: 1
- plain
none: {}
point:
  .: .
  f: "1.5"
  g: ".5"
`);
});

test('API-105: a YAML list that is encoded item by item equals the list encoded at once', async () => {
  const items = [{ b: ['x', { c: 1 }], a: 'long '.repeat(40) }, {}, { t: 'two\nlines' }];
  for (const value of [{ kind: 'List', items, y: [1] }, { items: [] }, { kind: 'a' }]) {
    expect(await encodeYamlYielding(value)).toBe(encodeYaml(value));
  }
});

test('API-105: a very long Accept header is parsed quickly, and only up to 100 entries', () => {
  expect(parseAccept(`a/b${' '.repeat(900_000)}c`)).toHaveLength(1);
  expect(parseAccept('*/*,'.repeat(100_000) + 'a/b,'.repeat(100_000))).toHaveLength(100);
});

test('API-114: Warning headers are limited to 16 KiB in total', () => {
  const headers = warningHeaders(Array.from({ length: 9_000 }, (_, index) => `warning ${index}`));
  expect(headers[0]).toBe('299 - "warning 0"');
  expect(headers.join('').length).toBeLessThan(16_384);
  expect(warningHeaders(['a', 'b'])).toHaveLength(2);
});

test('API-105: characters that YAML forbids in strings are escaped', () => {
  const object = { 'k\u007f': 'a\u007f', list: ['\ufeffb: "c"', 'd\u0085', 'e\u2028f', 'plain'] };
  const text = encodeYaml(object);
  expect(text).toContain('"a\\x7F"');
  expect(parseYaml(text)).toEqual({ value: object, duplicates: [] });
});
