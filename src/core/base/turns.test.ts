import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Turns } from './turns.ts';

test('a task that runs alone overlaps with none, whether or not the others fail', async () => {
  const turns = new Turns();
  const running = new Map<string, (error?: Error) => void>();
  const task = (name: string) => () =>
    new Promise<string>((resolve, reject) => {
      running.set(name, (error) => (error ? reject(error) : resolve(name)));
    });
  const after = async (name: string, error?: Error) => {
    running.get(name)?.(error);
    running.delete(name);
    await setImmediate();
    return [...running.keys()].join('');
  };
  const results = Promise.allSettled([
    turns.together(task('a')),
    turns.together(task('b')),
    turns.alone(task('X')),
    turns.alone(task('Y')),
    turns.together(task('c')),
    turns.together(task('d')),
  ]);
  expect(await after('')).toBe('ab');
  expect(await after('b', new Error())).toBe('a');
  expect(await after('a')).toBe('X');
  expect(await after('X', new Error())).toBe('Y');
  expect(await after('Y')).toBe('cd');
  await after('c');
  await after('d');
  const values = (await results).map((one) => (one.status === 'fulfilled' ? one.value : '!'));
  expect(values.join('')).toBe('a!!Ycd');
});
