import { expect, test } from 'vitest';
import { commandsInText, expectShownOutput } from './shown-output.ts';

const block = (language: string, ...lines: string[]) =>
  ['```' + language, ...lines, '```', ''].join('\n');

test('a page has commands with their output, and commands alone', () => {
  const page = [
    '# One',
    block('console', '$ a \\', '  --b', 'first', '# second', '$ c <<EOF', '$ d', 'EOF', '$ e', 'f'),
    block('yaml', '# no heading'),
    block('console', 'g |', '  h', 'i'),
    '## Two',
    block('console', '$ j'),
  ].join('\n');
  expect(commandsInText(page)).toEqual([
    { section: 'One', command: 'a \\\n  --b', shown: 'first\n# second' },
    { section: 'One', command: 'c <<EOF\n$ d\nEOF', shown: '' },
    { section: 'One', command: 'e', shown: 'f' },
    { section: 'One', command: 'g |\n  h' },
    { section: 'One', command: 'i' },
    { section: 'Two', command: 'j', shown: '' },
  ]);
});

const compare = (shown: string, printed: string) => () =>
  expectShownOutput({ section: 'One', command: 'a', shown }, printed);

test.each([
  ['20261221T023000.000Z-shop.db: 12 MiB in 3s', '20270102T051500.123Z-shop.db: 900 B in 1m2s'],
  ['09:30:00.2   web-0 is at 10.244.0.2', '05:15:07.9 web-0 is at 10.244.0.17\n'],
  ['a\n…\nd', 'a\nb\nc\nd'],
  ['…\nb\nc\n…', 'b\nx\nb\nc\nd'],
])('%j fits %j', (shown, printed) => {
  expect(compare(shown, printed)).not.toThrow();
});

test.each([
  ['restored web-0', 'restored web-1'],
  ['2 volumes', '1 volumes'],
  ['a', 'a\nwarning: b'],
  ['', 'a'],
  ['a\nb', 'b\na'],
  ['a\n…\na', 'a'],
  ['a\n…\nc', 'a\nc\nd'],
  ['…\nb\n…', 'a\nc'],
])('%j does not fit %j', (shown, printed) => {
  expect(compare(shown, printed)).toThrow('shows other output');
});
