// Lists that are kept compressed.
import { expect, test } from 'vitest';
import { sortedNames, Spool } from './spool.ts';

test('a spool returns its items in order, once', () => {
  const items = Array.from({ length: 1234 }, (_, index) => ({ path: `\u00e9/${index}` }));
  const spool = new Spool<object>();
  for (const item of items) spool.push(item);
  expect([...spool.drain()]).toEqual(items);
  expect([...spool.drain()]).toEqual([]);
});

test('names are sorted across runs, and a name that was listed twice comes once', () => {
  const names = Array.from({ length: 100 }, (_, index) => String((index * 37) % 90));
  expect([...sortedNames(names, 7)]).toEqual([...new Set(names)].toSorted());
  expect([...sortedNames([])]).toEqual([]);
});
