import { expect, it } from 'vitest';
import { indexedBy } from './memoize.ts';

it('finds each item once and in order, and reads the keys of a list only once', () => {
  let reads = 0;
  const withLetter = indexedBy((word: string) => (reads++, word.split('')));
  const words = ['noon', 'one', 'tea'];
  expect(withLetter(words, 'o')).toEqual(['noon', 'one']);
  expect(withLetter(words, 'e')).toEqual(['one', 'tea']);
  expect(withLetter(words, 'x')).toEqual([]);
  expect(reads).toBe(words.length);
  expect(withLetter(['two'], 'o')).toEqual(['two']);
  expect(withLetter(undefined, 'o')).toEqual([]);
});
