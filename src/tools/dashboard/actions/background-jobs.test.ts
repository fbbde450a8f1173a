import { expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { BackgroundJobs } from './background-jobs.ts';
import type { RunOptions } from './job.ts';

function started() {
  const jobs = new BackgroundJobs(new ManualClock(), new AbortController().signal);
  let command!: RunOptions & { succeed(): void; fail(error: Error): void };
  const id = jobs.start(
    { title: 'Restore', subject: undefined },
    (options) => new Promise((succeed, fail) => (command = { ...options, succeed, fail })),
  );
  return { jobs, id, command, state: () => jobs.list()[0]?.state };
}

test('a cancelled restore that finishes writing reports its real result, and can be undone', async () => {
  const { jobs, id, command, state } = started();
  command.onMessage?.({ progress: 'writing: 1 MB' });
  jobs.cancel(id);
  jobs.dismiss(id);
  expect(command.signal.aborted).toBe(true);
  expect(jobs.list()).toMatchObject([{ state: 'cancelling', progress: 'writing: 1 MB' }]);
  command.onMessage?.({ undo: [['restore', 'b/previous']] });
  expect(jobs.undoOf(id)).toEqual([]);
  command.succeed();
  await expect.poll(state).toBe('succeeded');
  expect(jobs.undoOf(id)).toEqual([{ program: 'ordinal', args: ['restore', 'b/previous'] }]);
});

test('a failure stays listed with its output until it is dismissed', async () => {
  const { jobs, id, command, state } = started();
  command.onOutput('the bucket is missing\n', 'stderr');
  command.fail(new Error('It failed.'));
  await expect.poll(state).toBe('failed');
  expect(jobs.list()[0]?.output).toBe('the bucket is missing\nIt failed.');
  jobs.dismiss(id);
  expect(jobs.list()).toEqual([]);
});

test('only the latest restore of each set can be undone', async () => {
  const jobs = new BackgroundJobs(new ManualClock(), new AbortController().signal);
  for (const namespace of ['shop', 'staging', 'shop']) {
    const subject = { kind: 'StatefulSet', namespace, name: 'db' };
    jobs.start({ title: 'Restore', subject }, async ({ onMessage }) => onMessage?.({ undo: [[]] }));
  }
  await expect.poll(() => jobs.list().map(({ canUndo }) => canUndo)).toEqual([false, true, true]);
  const outputs = jobs.list().map(({ output }) => output);
  expect(outputs).toEqual([expect.stringContaining('is out of date'), '', '']);
});
