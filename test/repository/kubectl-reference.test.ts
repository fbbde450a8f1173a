// The commands in docs/reference/kubectl.md and the tests that each names.
import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { at } from '../support/source-files.ts';

const DOCUMENT = 'docs/reference/kubectl.md';

/** Titles of tests, as they appear in the source. */
const TITLE = /^ *test\(\s*['"`](.*)['"`],/gm;

interface Proof {
  readonly title: string;
  readonly path: string;
}

const text = readFileSync(at(DOCUMENT), 'utf8');

/** `[kubectl-api]: ../../test/e2e/clients/kubectl-api.test.ts`. */
const files = new Map(
  Array.from(text.matchAll(/^\[([^\]]+)\]: (\S+)$/gm), ([, name = '', link = '']) => [
    name,
    posix.join(posix.dirname(DOCUMENT), link),
  ]),
);

/** A command, and a line `[title of a test][kubectl-api]` for each of its proofs. */
const items = text
  .slice(0, text.indexOf('What differs'))
  .split(/\n(?=- )/)
  .slice(1);

function proofsOf(item: string): Proof[] {
  return Array.from(item.matchAll(/\[([^\]]+)\]\[([^\]]+)\]/g), ([, title = '', file = '']) => ({
    title,
    path: files.get(file) ?? `nowhere: ${file}`,
  }));
}

test('every command in the kubectl reference links to a test', () => {
  expect(items.length).toBeGreaterThan(40);
  expect(items.filter((item) => proofsOf(item).length === 0)).toEqual([]);
});

test('every test that the kubectl reference links to exists under that title', () => {
  const isThere = ({ title, path }: Proof) =>
    existsSync(at(path)) &&
    Array.from(readFileSync(at(path), 'utf8').matchAll(TITLE), ([, text = '']) => text).some(
      (text) => text === title || text.endsWith(` ${title}`),
    );
  expect(items.flatMap(proofsOf).filter((proof) => !isThere(proof))).toEqual([]);
});
