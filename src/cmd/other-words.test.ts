import { expect, test } from 'vitest';
import { answerTo } from './other-words.ts';

test.each([
  ['start', 'Did you mean ordinal up?'],
  ['images', 'Did you mean ordinal image ls?'],
  ['create', 'ordinal apply -f FILE'],
  ['describe', 'ordinal why'],
  ['cordon', 'use kubectl cordon'],
])('the answer to the unknown command %s contains "%s"', (typed, meant) =>
  expect(answerTo(typed)).toContain(meant),
);

test('a misspelt command is left to the suggestions of similar names', () => {
  expect(['upp', 'constructor'].map(answerTo)).toEqual([undefined, undefined]);
});
