import { expect, test } from 'vitest';
import { answerTo, isMeantForKubectl } from './other-words.ts';

test.each([
  ['launch', 'Did you mean `ordinal up`?'],
  ['images', 'Did you mean `ordinal image ls`?'],
  ['create', 'ordinal apply -f FILE'],
  ['describe', 'ordinal why'],
  ['cordon', 'use kubectl cordon'],
])('the answer to the unknown command %s contains "%s"', (typed, meant) =>
  expect(answerTo(typed)).toContain(meant),
);

test('a misspelt command is left to the suggestions of similar names', () => {
  expect(['upp', 'constructor'].map(answerTo)).toEqual([undefined, undefined]);
});

test("kubectl's run and drain are told from Ordinal's", () => {
  const isOfKubectl = (line: string) =>
    isMeantForKubectl(line.split(' ')[0]!, line.split(' ').slice(1));
  expect(['run x --image=y -- ls -h', 'drain node-1'].map(isOfKubectl)).toEqual([true, true]);
  expect(['run -- tool --image y', 'drain --data-dir d'].map(isOfKubectl)).toEqual([false, false]);
});
