import { expect, test, vi } from 'vitest';
import { DeferredTasks } from './deferred-tasks.ts';

test('a task runs once, when it is started or when its result is needed', async () => {
  const work = new DeferredTasks();
  const early = vi.fn(() => 1);
  const late = vi.fn(() => 2);
  const ofEarly = work.add(early);
  await Promise.resolve();
  expect(early).not.toHaveBeenCalled();
  work.start();
  work.start();
  const ofLate = work.add(late);
  await expect.poll(() => early).toHaveBeenCalled();
  expect([await ofEarly(), await ofLate(), await ofLate()]).toEqual([1, 2, 2]);
  expect([early.mock.calls.length, late.mock.calls.length]).toEqual([1, 1]);
});

test('the error of a task that was started early is thrown when its result is requested', async () => {
  const work = new DeferredTasks();
  const result = work.add(() => Promise.reject(new Error('the API server is down')));
  work.start();
  await expect(result()).rejects.toThrow('the API server is down');
});
