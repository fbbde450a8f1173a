import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { ManualClock } from '../../core/base/manual-clock.ts';
import { createLearner } from './learner.ts';

function learnerAt(isTTY: boolean) {
  const input = Object.assign(new PassThrough(), { isTTY });
  const clock = new ManualClock();
  return { input, clock, learner: createLearner({ input, clock, write: () => {} }) };
}

test('on a terminal, an invalid choice is asked again, and the lesson pauses for reading', async () => {
  const { input, learner } = learnerAt(true);
  input.write('4\nmaybe\n 2 \n\n\nQ\n');
  expect(await learner.guess(3)).toBe(1);
  expect(await learner.pause()).toBeUndefined();
  expect(await learner.guess(3)).toBeUndefined();
  expect(await learner.pause()).toBe('quit');
});

test('piped input gives one line per question, and may end before the lesson does', async () => {
  const { input, learner } = learnerAt(false);
  input.end('maybe\n3\n');
  expect(await learner.guess(3)).toBeUndefined();
  expect(await learner.pause()).toBeUndefined();
  expect(await learner.guess(3)).toBe(2);
  expect(await learner.guess(3)).toBeUndefined();
  expect(await learner.guess(3)).toBeUndefined();
});

test('a question is skipped after three seconds if piped input stays silent', async () => {
  const { clock, learner } = learnerAt(false);
  const guess = learner.guess(3);
  clock.advance(3000);
  expect(await guess).toBeUndefined();
});
