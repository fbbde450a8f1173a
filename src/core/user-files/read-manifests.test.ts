import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { objectsOf } from '../client/manifest-objects.ts';
import { readManifests } from './read-manifests.ts';

const folder = mkdtempSync(join(tmpdir(), 'ordinal-manifests-'));
afterAll(() => rmSync(folder, { recursive: true }));

const manifest = (name: string) => `apiVersion: v1\nkind: Secret\nmetadata: {name: ${name}}\n`;

test("a directory's manifests are read in name order, and with -R also those in subdirectories", () => {
  mkdirSync(join(folder, 'inner'));
  writeFileSync(
    join(folder, 'b.yaml'),
    `--- # first\n${manifest('b')}---\n\n---\n${manifest('c')}`,
  );
  writeFileSync(
    join(folder, 'a.json'),
    '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"a"}}',
  );
  writeFileSync(join(folder, 'notes.txt'), 'no manifest');
  writeFileSync(join(folder, 'inner', 'd.yml'), manifest('d'));
  const names = (recursive: boolean) =>
    readManifests([folder], recursive).map(({ metadata }) => metadata.name);
  expect(names(false)).toEqual(['a', 'b', 'c']);
  expect(names(true)).toEqual(['a', 'b', 'c', 'd']);
});

test('a List is expanded into its items', () => {
  const items = ['a', 'b'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
  }));
  const text = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  expect(objectsOf(text, 'x')).toEqual(items);
});

test.each([
  ['a: [', 'x: yaml'],
  ['just text', 'x: a document is not an object'],
  ['{apiVersion: v1, kind: Secret}', 'x: a Secret has no name'],
])('the invalid manifest %j is refused with the expected message', (text, message) => {
  expect(() => objectsOf(text, 'x')).toThrow(message);
});

test('UTF-16 is read if it has a byte order mark, and is reported as an error if it has none', () => {
  const file = join(folder, 'wide.txt');
  writeFileSync(file, Buffer.from(`\ufeff${manifest('a')}---\r\n${manifest('b')}`, 'utf16le'));
  expect(readManifests([file], false).map(({ metadata }) => metadata.name)).toEqual(['a', 'b']);
  writeFileSync(file, Buffer.from(manifest('a'), 'utf16le'));
  expect(() => readManifests([file], false)).toThrow('UTF-16 without a byte order mark');
});

test.each([
  ['a:\n\tb: 1', 'indent with spaces'],
  ['name: {{ .Release.Name }}', 'looks like a Helm template'],
  ['name: {{ include "app.name" . }}', 'looks like a Helm template'],
  ['text: "{{ $labels.pod }}"\na: [', 'correct the YAML syntax'],
  ['{apiVersion: v1, kind: Secret, type: "{{ .Labels.pod }}"}', 'metadata.name'],
  ['replicas: 3', 'without values'],
  ['a: [', 'correct the YAML syntax'],
])('the invalid YAML %j gets a matching hint', (text, hint) => {
  const action = expect.stringContaining(hint) as string;
  expect(() => objectsOf(text, 'x')).toThrow(expect.objectContaining({ action }));
});

test('a YAML error in a later document has its line number counted from the start of the file', () => {
  expect(() => objectsOf(`${manifest('a')}---\na: b: c`, 'x')).toThrow('line 5');
});
