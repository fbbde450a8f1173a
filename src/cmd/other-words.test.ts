import { expect, test } from 'vitest';
import { suggestedCommand } from './other-words.ts';

test.each([
  ['start', 'ordinal up'],
  ['images', 'ordinal image ls'],
  ['edit', 'kubectl edit'],
  ['upp', undefined], // commander knows that
])('for the unknown command %s, the suggestion is %s', (typed, meant) =>
  expect(suggestedCommand(typed)).toBe(meant),
);
