import fc from 'fast-check';
import { expect, test } from 'vitest';
import { textTable } from '../core/base/pure/text-table.ts';
import { linesText } from '../core/base/wrap-text.ts';
import { fittedTable } from './fitted-table.ts';

const TABLE = [
  ['NAME', 'CREATED', 'CONTENTS', 'NOTE'],
  ['shop.db.20270105', '2027-01-05', '3 objects, 2 PVCs', ''],
];

test('a table keeps its columns in a pipe, and in a terminal that is wide enough', () => {
  expect(fittedTable(TABLE, undefined)).toBe(textTable(TABLE));
  expect(fittedTable(TABLE, 56)).toBe(textTable(TABLE));
});

test('the rows of a table that is too wide become paragraphs, without their empty cells', () => {
  expect(fittedTable(TABLE, 40).split('\n')).toEqual([
    'shop.db.20270105',
    '  CREATED: 2027-01-05',
    '  CONTENTS: 3 objects, 2 PVCs',
    '',
  ]);
});

test('a paragraph begins with the name, wherever its column is', () => {
  const table = [
    ['ACTION', 'NAME'],
    ['create', 'shop/data-db-0'],
  ];
  expect(fittedTable(table, 20)).toBe('shop/data-db-0\n  ACTION: create\n');
});

test('an indented sentence is wrapped below its indent, and a command is not', () => {
  const command = '  chown -R 999:999 /var/lib/postgresql/data/pgdata';
  const lines = ['  PVC data-db-0 is deleted when pod db-0 has stopped', { command }];
  expect(linesText(lines, 40)).toBe(
    `  PVC data-db-0 is deleted when pod db-0\n    has stopped\n${command}\n`,
  );
  expect(linesText(lines, undefined)).toBe(`${lines[0] as string}\n${command}\n`);
});

test('sentences and tables fit the width, and keep each word whole and in order', () => {
  const words = fc.array(fc.stringMatching(/^[a-z/=-]{1,25}$/), { minLength: 1, maxLength: 40 });
  const property = fc.property(words, fc.integer({ min: 40, max: 100 }), (all, columns) => {
    const sentence = linesText([`  ${all.join(' ')}`], columns);
    const table = fittedTable(
      [
        ['A', 'B'],
        ['X', all.join(' ')],
      ],
      columns,
    );
    for (const text of [sentence, table]) {
      expect(text.split('\n').filter((line) => line.length > columns)).toEqual([]);
      expect(text.match(/[a-z/=-]+/g)).toEqual(all);
    }
  });
  fc.assert(property, { seed: 1 });
});
